// The cluster that all tests share, and the helpers that create its users.
package messenger.sdk

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.flow.filterIsInstance
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withTimeout
import java.io.File
import java.io.IOException
import java.net.HttpURLConnection
import java.net.InetAddress
import java.net.ServerSocket
import java.net.URI
import java.nio.file.Files
import java.util.concurrent.TimeUnit
import java.util.concurrent.atomic.AtomicInteger
import kotlin.concurrent.thread
import kotlin.random.Random
import kotlin.time.Duration.Companion.minutes
import kotlin.time.Duration.Companion.seconds
import kotlin.time.TimeSource

const val PASSWORD = "correct horse battery"

/** `messenger dev` prints this after it has activated the newest cluster version. */
private val READY = Regex("nodes? (is|are) ready")

/** One node is enough here. The conformance suite covers failover. */
object Cluster {
    private val binary = checkNotNull(System.getenv("MESSENGER_BIN")) { "set MESSENGER_BIN to the messenger binary to test against" }

    // The JVM ignores TMPDIR.
    private val temporary = File(System.getenv("TMPDIR") ?: System.getProperty("java.io.tmpdir"))
    private val root = Files.createTempDirectory(temporary.toPath(), "messenger-kotlin-").toFile()
    private val data = root.resolve("cluster").path
    private val names = AtomicInteger()
    private val port = generateSequence { Random.nextInt(20_000, 30_000) }.first { base -> (0..2).all { isFree(base + it * 100) } }

    val url = "http://127.0.0.1:$port"

    init {
        val log = root.resolve("cluster.log")
        val process = ProcessBuilder(binary, "dev", "--nodes", "1", "--shards", "1", "--base-port", "$port", "--data", data)
            .redirectErrorStream(true).redirectOutput(log).start()
        Runtime.getRuntime().addShutdownHook(
            thread(start = false) {
                val nodes = process.descendants().toArray().map { it as ProcessHandle }
                process.destroy()
                if (!process.waitFor(10, TimeUnit.SECONDS)) (nodes + process.toHandle()).forEach { it.destroyForcibly() }
                root.deleteRecursively()
            },
        )
        val deadline = TimeSource.Monotonic.markNow() + 2.minutes
        while (!READY.containsMatchIn(log.readText()) || !acceptsUsers()) {
            check(!process.waitFor(100, TimeUnit.MILLISECONDS) && deadline.hasNotPassedNow()) { "no cluster: ${log.readText()}" }
        }
    }

    fun name(): String = "user${names.incrementAndGet()}"

    fun directory(): File = Files.createTempDirectory(root.toPath(), "device").toFile()

    fun token(user: String): String {
        val process = ProcessBuilder(binary, "token", user, "--data", data).start()
        return process.inputStream.reader().readText().trim().also { check(process.waitFor() == 0) }
    }

    private fun isFree(port: Int) = runCatching { ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close() }.isSuccess

    private fun acceptsUsers() = try {
        with(URI("$url/v1/auth/register").toURL().openConnection() as HttpURLConnection) {
            readTimeout = 10_000
            doOutput = true
            setRequestProperty("Content-Type", "application/json")
            outputStream.write("""{"username": "${name()}", "password": "$PASSWORD"}""".toByteArray())
            responseCode in 200..299
        }
    } catch (_: IOException) {
        false
    }
}

class Account(val name: String, val options: Options, val client: Messenger)

/** Two users and their encrypted direct thread. */
data class Conversation(val ann: Account, val ben: Account, val thread: String)

/** The scope of one test. The clients that it keeps are closed when the test ends. */
class Scenario(scope: CoroutineScope, private val clients: MutableList<Messenger>) : CoroutineScope by scope {
    fun keep(client: Messenger?): Messenger = checkNotNull(client) { "the store has no session" }.also(clients::add)

    fun options(allowReadable: Boolean = false) =
        Options(listOf(Cluster.url), Cluster.directory(), allowReadable = allowReadable, requestTimeout = 45.seconds)

    suspend fun account(allowReadable: Boolean = false): Account {
        val name = Cluster.name()
        val options = options(allowReadable)
        return Account(name, options, keep(Messenger.register(options, name, PASSWORD)).also { it.ready() })
    }

    suspend fun conversation(allowReadable: Boolean = false): Conversation {
        val (ann, ben) = List(2) { account(allowReadable) }
        return Conversation(ann, ben, ann.client.threads.openDirect(ben.client.userId).id)
    }

    suspend fun restart(client: Messenger, options: Options): Messenger {
        client.shutdown()
        return keep(Messenger.resume(options))
    }

    /** A server that accepts connections and never responds. */
    fun silentServer() = ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))
}

val ServerSocket.url get() = "http://127.0.0.1:$localPort"

suspend inline fun <reified T : Event> Messenger.next(): T = events().filterIsInstance<T>().first()

fun scenario(body: suspend Scenario.() -> Unit) {
    // Starting the cluster does not count toward the test's time limit.
    Cluster.url
    val clients = mutableListOf<Messenger>()
    try {
        runBlocking { withTimeout(2.minutes) { Scenario(this, clients).body() } }
    } finally {
        clients.forEach(Messenger::close)
    }
}
