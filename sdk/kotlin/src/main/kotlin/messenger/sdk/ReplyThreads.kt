package messenger.sdk

import messenger.sdk.ffi.Client

/** Reply threads. To read the replies themselves, pass [HistoryFilter.Replies] to [Messenger.history]. */
class ReplyThreads internal constructor(private val client: Client) {
    /** The state of the reply thread under a message. */
    suspend fun get(rootId: String): ReplyThread = native { client.replyThread(rootId) }

    /** A page of a thread's reply threads, newest root first. */
    suspend fun list(threadId: String, cursor: String? = null): ReplyThreadPage = native { client.replyThreads(threadId, cursor) }

    /** A page of the reply threads that the user follows, latest reply first. */
    suspend fun followed(cursor: String? = null): ReplyThreadPage = native { client.followed(cursor) }

    /** Starts or stops notifications and the unread count for the replies under a message. */
    suspend fun setFollowing(rootId: String, isFollowing: Boolean): ReplyThread = native { client.setFollowing(rootId, isFollowing) }

    /** Marks the replies under a message as read, up to and including the one with the id [upTo]. */
    suspend fun markRead(rootId: String, upTo: String): ReplyThread = native { client.markRepliesRead(rootId, upTo) }
}
