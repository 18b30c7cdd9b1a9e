package messenger.sdk

import messenger.sdk.ffi.Client

/** The user directory. */
class Users internal constructor(private val client: Client) {
    /** This user's profile. */
    suspend fun me(): User = native { client.me() }

    /** The profiles of these users. */
    suspend fun get(userIds: List<String>): List<User> = native { client.users(userIds) }

    /** The user with exactly this username or id, or null. */
    suspend fun find(usernameOrId: String): User? = native { client.findUser(usernameOrId) }

    /** A page of the users whose names match [words]. */
    suspend fun search(words: String, cursor: String? = null): UserPage = native { client.searchUsers(words, cursor) }

    /** Blocks or unblocks a user. */
    suspend fun setBlocked(userId: String, isBlocked: Boolean): Unit = native { client.setBlocked(userId, isBlocked) }

    /** This user's privacy settings. */
    suspend fun privacy(): Privacy = native { client.privacy() }

    /** Changes the given privacy settings, and returns all of them. */
    suspend fun setPrivacy(
        lastSeen: Audience? = null,
        onlineStatus: Audience? = null,
        readReceipts: Audience? = null,
        search: Audience? = null,
    ): Privacy = native { client.setPrivacy(lastSeen, onlineStatus, readReceipts, search) }
}

/** The text that mentions a user in a message that is sent with `parseMentions`. */
fun mention(userId: String, name: String): String = nativeSync { messenger.sdk.ffi.mention(userId, name) }
