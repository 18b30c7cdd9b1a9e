package examples.echo

import messenger.sdk.Messenger
import messenger.sdk.Options
import java.io.File

suspend fun main(args: Array<String>) {
    val (server, username) = args
    val password = checkNotNull(System.getenv("MESSENGER_PASSWORD")) { "set MESSENGER_PASSWORD" }
    val options = Options(listOf(server), store = File("$username.store"))
    (Messenger.resume(options) ?: Messenger.register(options, username, password)).use { bot ->
        bot.ready()
        println("$username is online")
        bot.messages().collect { bot.reply(it, if (it.text.length > 4000) "That is too long." else "You said: ${it.text}") }
    }
}
