// An end-to-end encrypted chat with one other user. Arguments: SERVER USERNAME FRIEND. The password is in MESSENGER_PASSWORD.
package examples.chat

import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.channels.ReceiveChannel
import kotlinx.coroutines.channels.trySendBlocking
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeoutOrNull
import messenger.sdk.Event
import messenger.sdk.Message
import messenger.sdk.Messenger
import messenger.sdk.MessengerException
import messenger.sdk.Options
import messenger.sdk.Status
import java.io.File
import kotlin.concurrent.thread
import kotlin.system.exitProcess
import kotlin.time.Duration.Companion.seconds

suspend fun main(args: Array<String>) {
    if (args.size != 3) fail("usage: ConsoleChat SERVER USERNAME FRIEND")
    val (server, username, friend) = args
    val options = Options(listOf(server), store = File("$username.store"))
    try {
        (Messenger.resume(options) ?: registerOrSignIn(options, username)).use { chat(it, friend) }
    } catch (error: MessengerException) {
        fail("error: ${error.message}")
    }
}

private suspend fun registerOrSignIn(options: Options, username: String): Messenger {
    val password = System.getenv("MESSENGER_PASSWORD") ?: fail("error: set MESSENGER_PASSWORD")
    return try {
        Messenger.register(options, username, password)
    } catch (_: MessengerException.Conflict) {
        Messenger.signIn(options, username, password)
    }
}

private suspend fun chat(client: Messenger, friend: String): Unit = coroutineScope {
    client.ready()
    val threadId = client.threads.openDirect(awaitUser(client, friend)).id
    show("* Chatting with $friend. Press Ctrl-D to quit.")

    val receiver = launch { client.events().collect { display(client, it, threadId, friend) } }
    for (line in inputLines()) {
        try {
            if (line.isNotBlank()) client.queue(threadId, line)
        } catch (error: MessengerException.InvalidRequest) {
            show("* Not sent: ${error.message}")
        }
    }
    withTimeoutOrNull(30.seconds) { client.flush() } ?: show("* The remaining messages will be sent at the next start.")
    receiver.cancel()
}

private suspend fun awaitUser(client: Messenger, username: String): String {
    client.users.find(username)?.let { return it.userId }
    show("* Waiting for $username to register.")
    while (true) {
        delay(2.seconds)
        client.users.find(username)?.let { return it.userId }
    }
}

private suspend fun display(client: Messenger, event: Event, threadId: String, friend: String) {
    fun author(message: Message): String = if (message.threadId == threadId) friend else "${message.senderId} (in another thread)"

    when (event) {
        is Event.Received -> if (!event.message.isOwn) show("${author(event.message)}: ${event.message.text}")

        is Event.Unreadable -> show("* A message cannot be read on this device.")

        is Event.Failed -> {
            show("* Not sent: ${event.message.text}: ${event.error.message}")
            client.discard(event.message.clientSeq)
        }

        is Event.StateChanged -> when (event.state.status) {
            Status.OFFLINE -> show("* Offline. Reconnecting.")
            Status.ENDED -> event.state.error?.let { throw it }
            else -> Unit
        }

        else -> Unit
    }
}

/** Reading standard input cannot be canceled, so it runs on a thread that does not keep the process alive. */
private fun inputLines(): ReceiveChannel<String> = Channel<String>().also { lines ->
    thread(isDaemon = true) {
        generateSequence(::readlnOrNull).forEach { lines.trySendBlocking(it) }
        lines.close()
    }
}

/** Control characters in another user's text could move the cursor, reorder the line or imitate another sender. */
private val CONTROLS = Regex("[\\p{Cc}\\u2028-\\u202E\\u2066-\\u2069]")

private fun show(line: String): Unit = println(line.replace(CONTROLS, " "))

private fun fail(message: String): Nothing {
    System.err.println(message.replace(CONTROLS, " "))
    exitProcess(1)
}
