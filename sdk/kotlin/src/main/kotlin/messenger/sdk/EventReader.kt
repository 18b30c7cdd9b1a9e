package messenger.sdk

import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.Job
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.FlowCollector
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.onCompletion
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.withContext
import messenger.sdk.ffi.Client

/** Presents the native event queue as a flow, and decides when an event counts as handled. */
internal class EventReader(private val client: Client) {
    private val collecting = Mutex()

    @Volatile private var collector: Job? = null

    // Waiting for the next event acknowledges the previous one, so the reader never waits while this is set.
    @Volatile private var unhandled: Event? = null

    val events: Flow<Event> = flow {
        if (!collecting.tryLock()) {
            // A canceled collector may still be finishing when its replacement starts.
            check(collector?.isActive != true) { "the events of a Messenger can have only one collector at a time" }
            collecting.lock()
        }
        try {
            collector = currentCoroutineContext()[Job]
            client.connect()
            while (true) deliver(next() ?: break)
        } finally {
            collector = null
            collecting.unlock()
        }
    }

    suspend fun acknowledge() {
        // The two steps must not be separated, or a canceled call would leave it open whether the event repeats.
        withContext(NonCancellable) {
            native { client.acknowledge() }
            unhandled = null
        }
    }

    private suspend fun next(): Event? {
        currentCoroutineContext().ensureActive()
        if (unhandled != null && client.state().status == Status.CLOSED) return null
        while (true) {
            unhandled?.let { return it }
            if (!native { client.waitEvent() }) return null
            // This does not suspend, so cancellation cannot drop the event.
            unhandled = client.takeEvent()?.toEvent()
        }
    }

    private suspend fun FlowCollector<Event>.deliver(event: Event) {
        try {
            emit(event)
        } catch (stop: CancellationException) {
            // After first() or take(), the caller has the event but may not have processed it. The next collection continues after it,
            // and it stays pending in the store until then.
            if (isTruncation(stop)) unhandled = null
            throw stop
        }
        unhandled = null
        if (event !is Event.Received && event !is Event.Unreadable) return
        try {
            acknowledge()
        } catch (_: MessengerException.Closed) {
            // The client was closed while the collector ran. The message is delivered again after a restart.
        }
    }

    /** Whether [stop] comes from an operator such as `first`. Its exception class is internal, so this compares it with a sample. */
    private suspend fun isTruncation(stop: CancellationException): Boolean = withContext(NonCancellable) {
        var sample: Throwable? = null
        flowOf(Unit).onCompletion { sample = it }.first()
        stop.javaClass == sample?.javaClass
    }
}
