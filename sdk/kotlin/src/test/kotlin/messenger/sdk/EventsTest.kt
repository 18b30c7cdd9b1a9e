package messenger.sdk

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancel
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.collect
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.take
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeout
import kotlinx.coroutines.withTimeoutOrNull
import java.io.IOException
import kotlin.random.Random
import kotlin.test.Test
import kotlin.test.assertEquals
import kotlin.test.assertFailsWith
import kotlin.test.assertNull

class EventsTest {
    @Test
    fun `a message stays pending when its collector throws, times out or is canceled`() = scenario {
        val (ann, ben, thread) = conversation()
        listOf("one", "two", "three", "four").forEach { ann.client.send(thread, it) }
        val seen = mutableListOf<String>()
        suspend fun collect(client: Messenger, then: suspend () -> Unit) = client.messages().collect {
            seen += it.text
            then()
        }

        assertFailsWith<IOException> { collect(ben.client) { throw IOException() } }
        runCatching { collect(ben.client) { withTimeout(1) { awaitCancellation() } } }
        val started = CompletableDeferred<Unit>()
        val job = launch {
            collect(ben.client) {
                started.complete(Unit)
                awaitCancellation()
            }
        }
        started.await()
        job.cancelAndJoin()
        assertEquals(listOf("one", "one", "one"), seen)
        assertEquals("one", restart(ben.client, ben.options).messages().first().text)
    }

    @Test
    fun `a handled or acknowledged message is not delivered again after a restart`() = scenario {
        val (ann, ben, thread) = conversation()
        listOf("one", "two", "three", "four").forEach { ann.client.send(thread, it) }

        launch { ben.client.messages().collect { cancel() } }.join()
        val second = restart(ben.client, ben.options)
        assertFailsWith<IOException> { second.messages().collect { throw IOException(it.text) } }.also { assertEquals("two", it.message) }
        second.acknowledge()
        assertEquals("three", second.messages().first().text)
        second.acknowledge()
        assertEquals("four", restart(second, ben.options).messages().first().text)
    }

    @Test
    fun `first and take advance, and leave their last message pending in the store`() = scenario {
        val (ann, ben, thread) = conversation()
        listOf("one", "two", "three", "four", "five").forEach { ann.client.send(thread, it) }

        assertEquals("one", ben.client.messages().first().text)
        assertEquals(listOf("two", "three"), ben.client.messages().take(2).toList().map { it.text })
        assertEquals("four", ben.client.messages().first().text)
        assertEquals("four", restart(ben.client, ben.options).messages().first().text)
    }

    @Test
    fun `canceling the collector at random moments loses and repeats nothing`() = scenario {
        val (ann, ben, thread) = conversation()
        val texts = List(20) { "message $it" }
        launch(Dispatchers.Default) { texts.forEach { ann.client.queue(thread, it) } }

        val random = Random(1)
        val seen = mutableListOf<String>()
        // The limit grows while nothing arrives, so that a slow machine still makes progress.
        var limit = 4L
        while (texts.last() !in seen) {
            val before = seen.size
            withTimeoutOrNull(random.nextLong(1, limit)) { ben.client.messages().collect { seen += it.text } }
            limit = if (seen.size > before) 4 else limit + 1
        }
        assertEquals(texts, seen)
    }

    @Test
    fun `a second collector is rejected, unless the first was canceled`() = scenario {
        val client = account().client
        val first = launch(start = CoroutineStart.UNDISPATCHED) { client.events().collect() }
        assertFailsWith<IllegalStateException> { client.events().collect() }.also { assertEquals(IllegalStateException::class, it::class) }

        first.cancel()
        val replacement = async(start = CoroutineStart.UNDISPATCHED) { client.messages().toList() }
        client.shutdown()
        assertEquals(emptyList(), replacement.await())
    }

    @Test
    fun `messages throws when the device is removed`() = scenario {
        val ann = account()
        val phone = keep(Messenger.signIn(options(), ann.name, PASSWORD)).also { it.ready() }
        ann.client.security.removeDevice(phone.deviceId)

        assertFailsWith<MessengerException.Authentication> { phone.messages().collect() }
        assertEquals(Status.ENDED, phone.state.status)
        assertNull(ann.client.state.error)
    }
}
