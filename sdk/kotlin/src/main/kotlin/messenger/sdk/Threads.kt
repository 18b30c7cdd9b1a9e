package messenger.sdk

import messenger.sdk.ffi.Client

/** Direct threads, groups and channels. For the next page of a list, pass the previous page's `nextCursor` as `cursor`. */
class Threads internal constructor(private val client: Client) {
    /** A page of the user's threads or, with [requests], of message requests. */
    suspend fun list(cursor: String? = null, limit: Int? = null, requests: Boolean = false): ThreadPage =
        native { client.threads(cursor, limit, requests) }

    /** Fetches a thread. Check `isEncrypted` before you send anything that the server must not read. */
    suspend fun get(threadId: String): ThreadInfo = native { client.thread(threadId) }

    /** Returns the direct thread with a user, and creates it if necessary. [readable] requires [Options.allowReadable]. */
    suspend fun openDirect(userId: String, readable: Boolean = false): ThreadInfo = native { client.openDirect(userId, readable) }

    /** Creates a group of this user and [members]. [readable] requires [Options.allowReadable]. */
    suspend fun createGroup(title: String, members: List<String>, readable: Boolean = false): ThreadInfo =
        native { client.createGroup(title, members, readable) }

    /** A page of a thread's members. */
    suspend fun members(threadId: String, cursor: String? = null): MemberPage = native { client.members(threadId, cursor) }

    /** Adds users to a group or channel. */
    suspend fun addMembers(threadId: String, userIds: List<String>): Unit = native { client.addMembers(threadId, userIds) }

    /** Creates an encrypted group with signed membership, if the cluster and this device support it. */
    suspend fun createSignedGroup(title: String, members: List<String>): ThreadInfo = native { client.createSignedGroup(title, members) }

    /** The members of a signed group who receive no keys, or `null` for any other thread. */
    suspend fun unverifiedMembers(threadId: String): List<String>? = native { client.unverifiedMembers(threadId) }

    /** Lets unverified members read later messages. Ask the user first: the server may have added them. */
    suspend fun approveMembers(threadId: String, userIds: List<String>): Unit = native { client.approveMembers(threadId, userIds) }

    /** The status of a signed group, or null for any other thread. */
    suspend fun groupStatus(threadId: String): GroupStatus? = native { client.groupStatus(threadId) }

    /** Creates a signed group with the title and the verified, active members of another, and with this user as its admin. */
    suspend fun continueGroup(threadId: String): ThreadInfo = native { client.continueGroup(threadId) }

    /** The id of the group in which an admin has continued a signed group, if there is one. */
    suspend fun findContinuation(threadId: String): String? = native { client.findContinuation(threadId) }

    /** Removes a user from a group or channel. */
    suspend fun removeMember(threadId: String, userId: String): Unit = native { client.removeMember(threadId, userId) }

    /** Leaves a group or channel. */
    suspend fun leave(threadId: String): Unit = native { client.leave(threadId) }

    /** The numbers of unread messages. */
    suspend fun unread(): Unread = native { client.unread() }

    /** Sets or clears a thread's unread marker on all of the user's devices. Reading does not clear it. */
    suspend fun markUnread(threadId: String, isMarked: Boolean = true): Unit = native { client.markUnread(threadId, isMarked) }

    /** The kinds of thread that can be created on the cluster. */
    suspend fun capabilities(): Capabilities = native { client.capabilities() }

    /** A page of the channel directory, optionally filtered by [words]. */
    suspend fun channels(words: String? = null, archived: Boolean = false, cursor: String? = null): ChannelPage =
        native { client.channels(words, archived, cursor) }

    /** Creates a channel. The server can read channels, so this requires [Options.allowReadable]. */
    suspend fun createChannel(
        title: String,
        isPublic: Boolean = true,
        description: String? = null,
        members: List<String> = emptyList(),
    ): ThreadInfo = native { client.createChannel(title, isPublic, description, members) }

    /** Joins a public channel. */
    suspend fun joinChannel(nameOrId: String): ThreadInfo = native { client.joinChannel(nameOrId) }

    /** The slash commands of the bots in a thread. */
    suspend fun commands(threadId: String): List<ThreadCommand> = native { client.threadCommands(threadId) }
}
