package messenger.sdk

import messenger.sdk.ffi.HistoryBound
import java.time.Instant
import messenger.sdk.ffi.HistoryFilter as NativeFilter

/** A subset of a thread's messages, for [Messenger.history]. */
sealed interface HistoryFilter {
    /** The replies under a root message. */
    data class Replies(val rootId: String) : HistoryFilter

    /** The messages that are not in a reply thread. */
    data object WithoutReplies : HistoryFilter

    /** The messages that have files. */
    data object Media : HistoryFilter
}

internal fun HistoryFilter.toNative(): NativeFilter = when (this) {
    is HistoryFilter.Replies -> NativeFilter.Replies(rootId)
    HistoryFilter.WithoutReplies -> NativeFilter.WithoutReplies
    HistoryFilter.Media -> NativeFilter.Media
}

internal fun historyBound(name: String, id: String?, time: Instant?): HistoryBound? {
    if (time == null) return id?.let(HistoryBound::Id)
    require(id == null) { "$name and ${name}Time cannot be combined" }
    // Instant.MIN and Instant.MAX overflow a count of milliseconds.
    return HistoryBound.Time(time.coerceIn(Instant.EPOCH, Instant.ofEpochMilli(Long.MAX_VALUE)).toEpochMilli())
}
