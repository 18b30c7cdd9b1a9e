package messenger.sdk

import kotlin.time.Duration
import kotlin.time.Duration.Companion.seconds
import messenger.sdk.ffi.ConnectionState as NativeState
import messenger.sdk.ffi.Event as NativeEvent

/** The connection: its [server] while online, the [reason] while offline, and the [error] that ended it. */
data class ConnectionState(val status: Status, val server: String?, val reason: String?, val error: MessengerException?)

/** An item of [Messenger.events]. [Received] and [Unreadable] are durable: they survive a restart until they are handled. */
sealed interface Event {
    /** A new message, including the user's own. Each is reported once, in order within its thread. */
    data class Received(val message: Message) : Event

    /** A new message without text. If it is decrypted later, [Received] follows with `wasUnreadable`. */
    data class Unreadable(val message: Message) : Event

    /** A message was edited, deleted, reacted to, decrypted, or lost by the server. */
    data class Changed(val message: Message, val change: Change) : Event

    /** Stored messages became readable. */
    data class Recovered(val messages: List<Message>) : Event

    /** A message must no longer be shown: the user deleted it for themselves, or it was the placeholder of a control message. */
    data class Removed(val threadId: String, val id: String) : Event

    /** Plain text was rejected, because the thread is encrypted or [Options.allowReadable] is off. */
    data class Ignored(val threadId: String, val id: String, val senderId: String, val wasEncrypted: Boolean) : Event

    /** A message was stored in the outbox. */
    data class Queued(val message: QueuedMessage) : Event

    /** The cluster has committed a queued message. */
    data class Sent(val clientSeq: Long, val message: Message) : Event

    /** A queued message cannot be sent yet. The client continues to retry it. */
    data class Delayed(val clientSeq: Long, val threadId: String, val error: MessengerException) : Event

    /** A queued message was rejected. It stays in the outbox until [Messenger.retry] or [Messenger.discard]. */
    data class Failed(val message: QueuedMessage, val error: MessengerException) : Event

    /** A thread was created, or its members or settings changed. */
    data class ThreadChanged(val threadId: String, val seq: Long, val op: String, val detailsJson: String) : Event

    /** A user has received the messages up to [upTo]. */
    data class Delivered(val threadId: String, val upTo: String, val userId: String, val at: String) : Event

    /** A user has read the messages up to [upTo]. */
    data class Read(val threadId: String, val upTo: String, val userId: String, val at: String) : Event

    /** A user is typing. Display this for [ttl], which is zero if the user has stopped. */
    data class Typing(val threadId: String, val userId: String, val ttl: Duration) : Event

    /** A user's presence changed. */
    data class Presence(val userId: String, val status: String, val lastSeen: String?) : Event

    /**
     * A device or its keys changed. [name] identifies the change, such as `new_device` or `new_keys`. With `checked`, [unverified] lists
     * this user's unapproved devices, and [isUnsigned] is whether this device still needs approval.
     */
    data class Devices(
        val name: String,
        val userId: String?,
        val deviceId: String?,
        val threadId: String?,
        val unverified: List<String>,
        val isUnsigned: Boolean,
    ) : Event

    /** All missed events have been received. */
    data object CaughtUp : Event

    /**
     * The server's history went back, as after a restore from a backup, and [lost] stored messages were marked with `isLost`. Nothing
     * before [branchedAt] was lost. Reload any server state that you cache.
     */
    data class HistoryChanged(val branchedAt: String?, val lost: Long) : Event

    /** The connection was established, lost or permanently ended. */
    data class StateChanged(val state: ConnectionState) : Event

    /** Any other realtime frame. */
    data class Other(val json: String) : Event

    /** A background task failed. */
    data class BackgroundError(val task: String, val error: MessengerException) : Event

    /** Events were dropped because they were not collected in time. Durable events are never dropped. */
    data class Lagged(val dropped: Long) : Event
}

internal fun NativeState.toState(): ConnectionState = ConnectionState(status, server, reason, error?.toException())

internal fun NativeEvent.toEvent(): Event = when (this) {
    is NativeEvent.Received -> Event.Received(message)
    is NativeEvent.Unreadable -> Event.Unreadable(message)
    is NativeEvent.Changed -> Event.Changed(message, change)
    is NativeEvent.Recovered -> Event.Recovered(messages)
    is NativeEvent.Removed -> Event.Removed(threadId, id)
    is NativeEvent.Ignored -> Event.Ignored(threadId, id, senderId, wasEncrypted)
    is NativeEvent.Queued -> Event.Queued(message)
    is NativeEvent.Sent -> Event.Sent(clientSeq, message)
    is NativeEvent.Delayed -> Event.Delayed(clientSeq, threadId, error.toException())
    is NativeEvent.Failed -> Event.Failed(message, error.toException())
    is NativeEvent.ThreadChanged -> Event.ThreadChanged(threadId, seq, op, detailsJson)
    is NativeEvent.Delivered -> Event.Delivered(threadId, upTo, userId, at)
    is NativeEvent.Read -> Event.Read(threadId, upTo, userId, at)
    is NativeEvent.Typing -> Event.Typing(threadId, userId, ttlSeconds.seconds)
    is NativeEvent.Presence -> Event.Presence(userId, status, lastSeen)
    is NativeEvent.Devices -> Event.Devices(name, userId, deviceId, threadId, unverified, isUnsigned)
    is NativeEvent.CaughtUp -> Event.CaughtUp
    is NativeEvent.HistoryChanged -> Event.HistoryChanged(branchedAt, lost)
    is NativeEvent.StateChanged -> Event.StateChanged(state.toState())
    is NativeEvent.Other -> Event.Other(json)
    is NativeEvent.BackgroundError -> Event.BackgroundError(task, error.toException())
    is NativeEvent.Lagged -> Event.Lagged(dropped)
}
