// Executes the commands of the conformance runner with the public API. sdk/conformance/README.md describes the protocol.
package conformance

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.serialization.json.Json
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.JsonPrimitive
import kotlinx.serialization.json.jsonArray
import kotlinx.serialization.json.jsonObject
import kotlinx.serialization.json.jsonPrimitive
import messenger.sdk.Event
import messenger.sdk.Messenger
import messenger.sdk.MessengerException
import messenger.sdk.Options
import java.io.File
import java.io.PrintStream

private val output = PrintStream(System.out, true, Charsets.UTF_8)

fun main(): Unit = runBlocking {
    Driver(this).use { driver ->
        for (line in System.`in`.bufferedReader().lineSequence()) {
            try {
                write("ok" to driver.execute(Json.parseToJsonElement(line).jsonObject))
            } catch (error: MessengerException) {
                write("error" to json("code" to error.code, "message" to error.message.orEmpty()))
            } catch (_: NoSession) {
                write("error" to json("code" to "signed_out", "message" to "the store has no session"))
            }
        }
    }
}

private class NoSession : Exception()

private class Driver(private val scope: CoroutineScope) : AutoCloseable {
    private lateinit var client: Messenger

    suspend fun execute(command: JsonObject): JsonObject {
        fun field(name: String): String = command.getValue(name).jsonPrimitive.content

        fun options(): Options =
            Options(command.getValue("servers").jsonArray.map { it.jsonPrimitive.content }, File(field("store")), allowReadable = true)

        return when (val op = field("op")) {
            "register" -> opened(Messenger.register(options(), field("username"), field("password")))
            "resume" -> opened(Messenger.resume(options()) ?: throw NoSession())
            "with_token_provider" -> opened(Messenger.withTokenProvider(options()) { File(field("token_file")).readText().trim() })
            "connect" -> json().also { scope.launch(Dispatchers.Default) { client.events().collect(::report) } }
            "open_direct" -> json("thread" to client.threads.openDirect(field("user"), field("readable").toBooleanStrict()).id)
            "queue" -> json("client_seq" to client.queue(field("thread"), field("text")))
            "waiting" -> json("texts" to client.waiting().map { it.text })
            "retry" -> json().also { client.retry(field("client_seq").toLong()) }
            "history" -> json("texts" to client.history(field("thread"), field("limit").toInt()).map { it.text })
            else -> error("unknown command: $op")
        }
    }

    override fun close() {
        if (::client.isInitialized) client.close()
    }

    private fun opened(messenger: Messenger): JsonObject {
        client = messenger
        return json("user_id" to messenger.userId, "now_ms" to System.currentTimeMillis())
    }
}

private fun report(event: Event): Unit = when (event) {
    is Event.Received -> with(event.message) {
        write("event" to "message", "thread" to threadId, "id" to id, "text" to text, "own" to isOwn)
    }

    is Event.Sent -> write("event" to "sent", "client_seq" to event.clientSeq)

    is Event.Failed -> write("event" to "failed", "client_seq" to event.message.clientSeq, "code" to event.error.code)

    is Event.BackgroundError -> write("event" to "error", "message" to "${event.task}: ${event.error.message}")

    else -> Unit
}

private fun write(vararg fields: Pair<String, Any>): Unit = output.println(json(*fields).toString())

private fun json(vararg fields: Pair<String, Any>): JsonObject = JsonObject(fields.associate { (name, value) -> name to element(value) })

private fun element(value: Any?): JsonElement = when (value) {
    is JsonElement -> value
    is List<*> -> JsonArray(value.map(::element))
    is Boolean -> JsonPrimitive(value)
    is Number -> JsonPrimitive(value)
    else -> JsonPrimitive(value.toString())
}
