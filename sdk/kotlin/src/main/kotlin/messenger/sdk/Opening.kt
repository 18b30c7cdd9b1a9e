// Creates native clients.
package messenger.sdk

import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.async
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeout
import messenger.sdk.ffi.Client
import messenger.sdk.ffi.TokenProvider
import kotlin.time.Duration.Companion.seconds

/** The time after which the native library abandons a call of a token provider. */
private val TOKEN_TIMEOUT = 30.seconds

/**
 * Runs [create] on a background thread, because the first call loads the native library.
 *
 * The generated code leaks a result if it is canceled between polling a finished call and reading the result, and a leaked client
 * would lock its store until the process exits. Canceling on the same serial dispatcher rules that out.
 */
internal suspend fun <T : Client?> openClient(create: suspend () -> T): T {
    val serial = Dispatchers.IO.limitedParallelism(1)
    var client: Client? = null
    val opening = CoroutineScope(serial).async { native { create() }.also { client = it } }
    try {
        return opening.await()
    } catch (canceled: CancellationException) {
        withContext(NonCancellable + serial) {
            opening.cancelAndJoin()
            native { client?.shutdown() }
        }
        throw canceled
    }
}

/** The native library calls this on a thread that may block. */
internal class SuspendingTokenProvider(private val provide: suspend (String?) -> String) : TokenProvider {
    override fun token(rejected: String?): String = runBlocking { withTimeout(TOKEN_TIMEOUT) { provide(rejected) } }
}
