package messenger.sdk

import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.flow.first
import java.io.File
import java.util.concurrent.TimeUnit
import kotlin.concurrent.thread
import kotlin.test.Test
import kotlin.test.assertContains
import kotlin.test.assertEquals
import kotlin.test.assertNotNull
import kotlin.test.assertTrue

class ExamplesTest {
    /** An example that runs outside the checkout, with only copies of the jar and its dependencies. */
    private class Example(mainClass: String, vararg args: String) : AutoCloseable {
        private val directory = Cluster.directory().apply {
            File("target/lib").copyRecursively(resolve("lib"))
            File(System.getProperty("sdk.jar")).copyTo(resolve("lib/messenger-sdk.jar"))
            File("target/test-classes/examples").copyRecursively(resolve("examples"))
        }
        private val java = "${System.getProperty("java.home")}/bin/java"
        val process: Process = ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", "lib/*:.", mainClass, *args)
            .directory(directory).redirectErrorStream(true).apply { environment()["MESSENGER_PASSWORD"] = PASSWORD }.start()
        private val lines = Channel<String>(Channel.UNLIMITED)

        init {
            thread(isDaemon = true) {
                runCatching { process.inputStream.bufferedReader().forEachLine { lines.trySend(it) } }
                lines.close()
            }
        }

        suspend fun awaitLine(prefix: String): String {
            val skipped = StringBuilder()
            for (line in lines) if (line.startsWith(prefix)) return line else skipped.appendLine(line)
            throw AssertionError("the example exited without printing \"$prefix\":\n$skipped")
        }

        override fun close() {
            process.destroyForcibly().waitFor()
        }
    }

    @Test
    fun `the console chat sends, receives, removes control characters and flushes before it exits`() = scenario {
        val ann = account()
        Example("examples.chat.ConsoleChatKt", Cluster.url, Cluster.name(), ann.name).use { chat ->
            val input = chat.process.outputStream.writer()
            chat.awaitLine("* Chatting with ${ann.name}")
            input.apply { write("hello\n") }.flush()
            val hello = ann.client.messages().first()
            assertEquals("hello" to MessageKind.ENCRYPTED, hello.text to hello.kind)

            ann.client.send(hello.threadId, "one\u001b[2J\ntwo")
            assertEquals("${ann.name}: one [2J two", chat.awaitLine(ann.name))

            input.use { it.write("bye\n") }
            assertTrue(chat.process.waitFor(60, TimeUnit.SECONDS))
            assertEquals(0, chat.process.exitValue())
            assertEquals("bye", ann.client.messages().first().text)
        }
    }

    @Test
    fun `the quick start is the echo bot, which replies`() = scenario {
        assertContains(File("README.md").readText(), File("examples/EchoBot.kt").readText())
        val ann = account().client
        val name = Cluster.name()
        Example("examples.echo.EchoBotKt", Cluster.url, name).use { bot ->
            bot.awaitLine("$name is online")
            val sent = ann.send(ann.threads.openDirect(assertNotNull(ann.users.find(name)).userId).id, "ping")
            assertEquals("You said: ping" to sent.id, ann.messages().first().let { it.text to it.replyTo })
            ann.send(sent.threadId, "x".repeat(4001))
            assertEquals("That is too long.", ann.messages().first().text)
        }
    }
}
