package messenger.sdk

import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.withContext
import messenger.sdk.ffi.ErrorInfo
import messenger.sdk.ffi.ErrorKind
import messenger.sdk.ffi.InternalException
import messenger.sdk.ffi.SdkException
import java.nio.charset.CharacterCodingException
import kotlin.coroutines.ContinuationInterceptor
import kotlin.time.Duration
import kotlin.time.Duration.Companion.milliseconds

/** A failed call. The subclass is the kind of failure, and [code] is the exact cause. */
sealed class MessengerException(info: ErrorInfo) : Exception(info.detail) {
    /** A stable identifier such as `rate_limited` or `store_in_use`. Match on this, not on the message. */
    val code: String = info.code

    /** The HTTP status, if the server rejected the request. */
    val status: Int? = info.status

    /** Whether the same call can succeed later. */
    val isRetryable: Boolean = info.retryable

    /** The delay that the server requested before the next attempt. */
    val retryAfter: Duration? = info.retryAfterMs?.milliseconds

    /** Whether the server may have executed the request despite the error. */
    val mayHaveHadEffects: Boolean = info.mayHaveHadEffects

    /** Identifies the request in the server's logs. */
    val traceId: String? = info.traceId

    /** The invalid fields of the request. */
    val fields: List<FieldError> = info.fields

    /** The credentials are wrong or expired, or the device was signed out. */
    class Authentication internal constructor(info: ErrorInfo) : MessengerException(info)

    /** The user is not allowed to do this. */
    class Permission internal constructor(info: ErrorInfo) : MessengerException(info)

    /** The object does not exist, or the user cannot see it. */
    class NotFound internal constructor(info: ErrorInfo) : MessengerException(info)

    /** The request conflicts with the current state, such as a username that is taken. */
    class Conflict internal constructor(info: ErrorInfo) : MessengerException(info)

    /** An argument is invalid. */
    class InvalidRequest internal constructor(info: ErrorInfo) : MessengerException(info)

    /** A rate limit was exceeded. Wait for [retryAfter]. */
    class RateLimited internal constructor(info: ErrorInfo) : MessengerException(info)

    /** The cluster cannot process the request at the moment. */
    class Unavailable internal constructor(info: ErrorInfo) : MessengerException(info)

    /** No server responded in time. */
    class Network internal constructor(info: ErrorInfo) : MessengerException(info)

    /** Keys are missing or invalid, or the call would have sent plain text without permission. */
    class Encryption internal constructor(info: ErrorInfo) : MessengerException(info)

    /** The device's store or a local file cannot be used. */
    class Storage internal constructor(info: ErrorInfo) : MessengerException(info)

    /** The client was closed, or a newer connection of the same device replaced it. */
    class Closed internal constructor(info: ErrorInfo) : MessengerException(info)

    /** The server's response is invalid. */
    class Protocol internal constructor(info: ErrorInfo) : MessengerException(info)

    /** A bug in the SDK. */
    class Internal internal constructor(info: ErrorInfo) : MessengerException(info)
}

internal fun ErrorInfo.toException(): MessengerException = when (kind) {
    ErrorKind.AUTHENTICATION -> MessengerException.Authentication(this)
    ErrorKind.PERMISSION -> MessengerException.Permission(this)
    ErrorKind.NOT_FOUND -> MessengerException.NotFound(this)
    ErrorKind.CONFLICT -> MessengerException.Conflict(this)
    ErrorKind.INVALID_REQUEST -> MessengerException.InvalidRequest(this)
    ErrorKind.RATE_LIMITED -> MessengerException.RateLimited(this)
    ErrorKind.UNAVAILABLE -> MessengerException.Unavailable(this)
    ErrorKind.NETWORK -> MessengerException.Network(this)
    ErrorKind.ENCRYPTION -> MessengerException.Encryption(this)
    ErrorKind.STORAGE -> MessengerException.Storage(this)
    ErrorKind.CLOSED -> MessengerException.Closed(this)
    ErrorKind.PROTOCOL -> MessengerException.Protocol(this)
    ErrorKind.INTERNAL -> MessengerException.Internal(this)
}

/**
 * Makes a suspending call of the native library. A caller without a dispatcher, such as `suspend fun main`, would continue on the
 * library's thread that completed the call, where blocking stalls the connection. Such a call is moved to [Dispatchers.IO].
 */
internal suspend fun <T> native(call: suspend () -> T): T = nativeSync {
    val dispatcher = currentCoroutineContext()[ContinuationInterceptor]
    if (dispatcher == null || dispatcher == Dispatchers.Unconfined) withContext(Dispatchers.IO) { call() } else call()
}

/** Calls the native library and converts its errors. */
internal inline fun <T> nativeSync(call: () -> T): T = try {
    call()
} catch (error: Exception) {
    throw convert(error)
}

internal fun convert(error: Exception): Exception = when (error) {
    is SdkException.Failure -> error.info.toException()
    is CharacterCodingException -> localError(ErrorKind.INVALID_REQUEST, "invalid_argument", "a string contains an unpaired surrogate")
    is InternalException -> localError(ErrorKind.INTERNAL, "internal", error.message.orEmpty()).apply { initCause(error) }
    else -> error
}

private fun localError(kind: ErrorKind, code: String, detail: String): MessengerException = ErrorInfo(
    kind = kind,
    code = code,
    detail = detail,
    status = null,
    retryable = false,
    retryAfterMs = null,
    mayHaveHadEffects = kind == ErrorKind.INTERNAL,
    traceId = null,
    fields = emptyList(),
).toException()
