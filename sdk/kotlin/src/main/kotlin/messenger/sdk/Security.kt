package messenger.sdk

import messenger.sdk.ffi.Client
import messenger.sdk.ffi.Link as NativeLink
import messenger.sdk.ffi.LinkStep as NativeStep

/** Verification, devices, the encrypted backup and device linking. */
class Security internal constructor(private val client: Client) {
    /** The number that two users compare to verify their keys, or null if it is not available yet. */
    suspend fun safetyNumber(userId: String): String? = native { client.safetyNumber(userId) }

    /** The warnings about other users' devices that have not been accepted. */
    suspend fun keyWarnings(): List<KeyWarning> = native { client.keyWarnings() }

    /** Dismisses warnings that the user has seen, trusts their keys, and sends the messages that they held. */
    suspend fun acceptKeys(userId: String, warningIds: List<String>): Unit = native { client.acceptKeys(userId, warningIds) }

    /** Marks a contact as verified with the safety number that was compared, or clears the mark with null. */
    suspend fun setVerified(userId: String, number: String?): Unit = native { client.setVerified(userId, number) }

    /** The number from [setVerified]. It differs from the current one if keys have changed since. */
    suspend fun verifiedNumber(userId: String): String? = native { client.verifiedNumber(userId) }

    /** The devices of a user that have published keys. */
    suspend fun devices(userId: String = client.userId()): List<DeviceInfo> = native { client.devices(userId) }

    /** Trusts another device of this user, which can then request past messages from this one. */
    suspend fun approveDevice(deviceId: String): Unit = native { client.approveDevice(deviceId) }

    /** Permanently signs out another device of this user. */
    suspend fun removeDevice(deviceId: String): Unit = native { client.removeDevice(deviceId) }

    /** Replaces the account key, which changes this user's safety numbers. */
    suspend fun resetAccountKey(): Unit = native { client.resetAccountKey() }

    /** Accepts these users' held requests to send messages again. Returns the number of devices. */
    suspend fun resendTo(userIds: List<String>): Long = native { client.resendTo(userIds) }

    /** Whether the account has a backup, and whether this device has its key. */
    suspend fun backupState(): BackupState = native { client.backupState() }.let { BackupState(it.status, it.recoveryKey) }

    /** Starts an encrypted backup and returns its recovery key, which the user must keep. */
    suspend fun enableBackup(): String = native { client.enableBackup() }

    /** Uploads what the backup lacks now, if this device maintains one. Queued messages are not backed up. */
    suspend fun backUp(): Unit = native { client.backUp() }

    /** Deletes the backup from the server. */
    suspend fun deleteBackup(): Unit = native { client.deleteBackup() }

    /** Restores the backup and returns the number of messages. After an interruption, another call continues it. */
    suspend fun restoreBackup(recoveryKey: String): Long = native { client.restoreBackup(recoveryKey) }

    /** Starts to transfer the history between two devices of this user. Call it on both. */
    suspend fun link(): Link = Link(native { client.link() })
}

/** The state of the backup. [recoveryKey] is set if this device maintains it. */
class BackupState internal constructor(val status: BackupStatus, val recoveryKey: String?) {
    override fun toString(): String = "BackupState($status)"
}

/** One device's side of device linking. Call [next] and do what the step requires. */
class Link internal constructor(private val link: NativeLink) {
    /** Waits for the next step. A link expires after 10 minutes. */
    suspend fun next(): LinkStep = when (val step = native { link.nextStep() }) {
        is NativeStep.ShowCode -> LinkStep.ShowCode(step.code)
        is NativeStep.EnterCode -> LinkStep.EnterCode
        is NativeStep.Confirm -> LinkStep.Confirm
        is NativeStep.Received -> LinkStep.Received(step.recoveryKey)
        is NativeStep.Refused -> LinkStep.Refused
        is NativeStep.TimedOut -> LinkStep.TimedOut
    }

    /** Submits the code that the other device displays, and returns whether it matched. This ends the link on this device. */
    suspend fun enterCode(code: String): Boolean = native { link.enterCode(code) }

    /** Pass true only after the user has confirmed that the other device reported a matching code. Never accept automatically. */
    suspend fun confirm(isAccepted: Boolean): Confirmation = native { link.confirm(isAccepted) }
}

/** What a [Link] requires next. */
sealed interface LinkStep {
    /** Display [code], then call [Link.next]. */
    data class ShowCode(val code: String) : LinkStep

    /** Prompt for the other device's code, then call [Link.enterCode]. */
    data object EnterCode : LinkStep

    /** Prompt the user to confirm that the other device accepted the code, then call [Link.confirm]. */
    data object Confirm : LinkStep

    /** Pass [recoveryKey] to [Security.restoreBackup]. */
    class Received(val recoveryKey: String) : LinkStep

    /** A different code was entered on the other device. */
    data object Refused : LinkStep

    /** The other device did not respond in time. */
    data object TimedOut : LinkStep
}
