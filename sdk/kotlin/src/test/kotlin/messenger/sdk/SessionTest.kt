package messenger.sdk

import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.take
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.coroutines.yield
import java.io.IOException
import kotlin.test.Test
import kotlin.test.assertEquals
import kotlin.test.assertFailsWith
import kotlin.test.assertFalse
import kotlin.test.assertNull
import kotlin.test.assertTrue
import kotlin.time.Duration.Companion.hours
import kotlin.time.Duration.Companion.milliseconds

class SessionTest {
    @Test
    fun `a session is resumed with its store key until the user signs out`() = scenario {
        val store = Cluster.directory()
        fun options(key: Byte) = Options(listOf(Cluster.url), store, storeKey = ByteArray(32) { key })
        assertNull(Messenger.resume(options(1)))
        val first = keep(Messenger.register(options(1), Cluster.name(), PASSWORD, displayName = "Ann"))
        assertEquals("store_in_use", assertFailsWith<MessengerException.Storage> { Messenger.resume(options(1)) }.code)
        first.close()
        assertFailsWith<MessengerException.Closed> { first.waiting() }
        assertEquals("store_key", assertFailsWith<MessengerException.Storage> { Messenger.resume(options(2)) }.code)

        val second = keep(Messenger.resume(options(1)))
        assertEquals(first.deviceId to "Ann", second.deviceId to second.users.me().displayName)
        second.signOut()
        assertNull(Messenger.resume(options(1)))
    }

    @Test
    fun `a caller without a dispatcher never continues on a thread of the native library`() = scenario {
        val client = account().client
        withContext(Dispatchers.Unconfined) {
            repeat(5) {
                client.users.me()
                assertEquals(emptyList(), Throwable().stackTrace.filter { it.className.startsWith("messenger.sdk.ffi.") })
            }
        }
    }

    @Test
    fun `errors have a class, a code and a status`() = scenario {
        val (ann, _, thread) = conversation()
        val denied = assertFailsWith<MessengerException.Authentication> { Messenger.signIn(options(), ann.name, "wrong password") }
        assertEquals(401, denied.status)
        assertFalse(denied.isRetryable)
        assertEquals(409, assertFailsWith<MessengerException.Conflict> { Messenger.register(options(), ann.name, PASSWORD) }.status)
        assertFailsWith<MessengerException.NotFound> { ann.client.request("GET", "/v1/no-such-route") }
        assertFailsWith<MessengerException.Encryption> { ann.client.threads.createChannel("news") }
        assertEquals("invalid_argument", assertFailsWith<MessengerException.InvalidRequest> { ann.client.queue("not an id", "text") }.code)
        assertFailsWith<MessengerException.InvalidRequest> { ann.client.queue(thread, "\uD83D") }
        assertFailsWith<MessengerException.InvalidRequest> { ann.client.history(thread, count = -1) }

        silentServer().use { server ->
            val options = Options(listOf(server.url), Cluster.directory(), requestTimeout = 200.milliseconds)
            assertTrue(assertFailsWith<MessengerException.Network> { Messenger.signIn(options, ann.name, PASSWORD) }.isRetryable)
        }
    }

    @Test
    fun `a canceled send stays queued and is sent once after a restart`() = scenario {
        val (ann, ben, thread) = conversation()
        silentServer().use { server ->
            val offline = restart(ann.client, Options(listOf(server.url), ann.options.store))
            val sending = launch { offline.send(thread, "offline", key = "first") }
            while (offline.waiting().isEmpty()) yield()
            sending.cancelAndJoin()
            offline.discard(offline.queue(thread, "discarded"))
            assertEquals(listOf("offline"), offline.waiting().map { it.text })
            offline.shutdown()
        }

        val online = keep(Messenger.resume(ann.options)).also { it.connect() }
        online.flush()
        online.queue(thread, "offline", key = "first")
        assertEquals("last", online.awaitSent(thread, online.queue(thread, "last")).text)
        assertEquals(listOf("offline", "last"), ben.client.messages().take(2).toList().map { it.text })
    }

    @Test
    fun `a canceled sign-in releases the store`() = scenario {
        val options = options()
        silentServer().use { server ->
            val unresponsive = Options(listOf(server.url), options.store, requestTimeout = 1.hours)
            val signingIn = launch { Messenger.signIn(unresponsive, "ann", PASSWORD) }
            withContext(Dispatchers.IO) { server.apply { soTimeout = 60_000 }.accept() }.use { signingIn.cancelAndJoin() }
        }
        // The native task stops in the background.
        while (true) {
            try {
                return@scenario assertNull(Messenger.resume(options))
            } catch (error: MessengerException.Storage) {
                assertEquals("store_in_use", error.code)
            }
        }
    }

    @Test
    fun `a token provider can suspend and fail, and a fixed token works`() = scenario {
        val ann = keep(Messenger.withToken(options(), Cluster.token(Cluster.name()))).also { it.ready() }
        val token = Cluster.token(Cluster.name())
        val failure = assertFailsWith<MessengerException.Network> { Messenger.withTokenProvider(options()) { throw IOException("down") } }
        assertTrue(failure.isRetryable)
        val ben = keep(
            Messenger.withTokenProvider(options()) {
                yield()
                token
            },
        )
        ben.ready()
        ann.send(ann.threads.openDirect(ben.userId).id, "hello")
        assertEquals("hello", ben.messages().first().text)
    }
}
