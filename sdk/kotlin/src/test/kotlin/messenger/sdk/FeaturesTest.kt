package messenger.sdk

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import java.time.Instant
import java.util.concurrent.atomic.AtomicReference
import kotlin.random.Random
import kotlin.test.Test
import kotlin.test.assertContentEquals
import kotlin.test.assertEquals
import kotlin.test.assertFailsWith
import kotlin.test.assertFalse
import kotlin.test.assertIs
import kotlin.test.assertNotNull
import kotlin.test.assertTrue

class FeaturesTest {
    @Test
    fun `an encrypted message is received, replied to, edited, found and deleted`() = scenario {
        val (annAccount, benAccount, thread) = conversation()
        val (ann, ben) = annAccount.client to benAccount.client
        val sent = ann.send(thread, "héllo 👋")
        val received = ben.messages().first()
        assertEquals(listOf(sent.id, "héllo 👋", MessageKind.ENCRYPTED), listOf(received.id, received.text, received.kind))
        assertEquals(sent.id, ann.messages(includeOwn = true).first().id)

        assertEquals(ben.reply(received, "hi"), ben.reply(received, "hi"))
        assertEquals(sent.id, ann.messages().first().replyTo)
        ben.typing(thread)
        assertTrue(ann.next<Event.Typing>().ttl.isPositive())
        ben.markRead(received)
        assertEquals(sent.id, ann.next<Event.Read>().upTo)
        ann.react(sent, "👍")
        assertEquals(listOf(Reaction("👍", ann.userId)), ben.next<Event.Changed>().message.reactions)
        ann.edit(sent, "goodbye")
        assertEquals(Change.EDITED, ben.next<Event.Changed>().change)

        assertEquals(listOf("goodbye", "hi"), ben.history(thread).map { it.text })
        assertEquals(listOf(sent.id), ben.searchStored("goodbye").map { it.id })
        assertEquals(assertNotNull(ann.security.safetyNumber(ben.userId)), ben.security.safetyNumber(ann.userId))
        ann.delete(sent)
        assertEquals(Change.DELETED, ben.next<Event.Changed>().change)
    }

    @Test
    fun `a key reset causes a warning, and a group is continued`() = scenario {
        val (ann, ben) = List(2) { account().client }
        val group = ann.threads.createSignedGroup("Plans", listOf(ben.userId))
        val number = assertNotNull(ben.security.safetyNumber(ann.userId))
        ben.security.setVerified(ann.userId, number)
        ann.security.resetAccountKey()
        assertFalse(number == ben.security.safetyNumber(ann.userId))
        assertEquals(number, ben.security.verifiedNumber(ann.userId))
        ben.security.acceptKeys(ann.userId, listOf(ben.security.keyWarnings().single().id))
        assertTrue(ben.security.keyWarnings().isEmpty())
        val later = ann.threads.continueGroup(group.id)
        assertEquals(group.id, ben.threads.groupStatus(later.id)?.continues)
    }

    @Test
    fun `files are transferred with progress, and their keys are not printed`() = scenario {
        val (ann, ben, thread) = conversation()
        val data = Random(1).nextBytes(100_000)
        val source = Cluster.directory().resolve("data.bin").apply { writeBytes(data) }
        val progress = AtomicReference<Pair<Long, Long>>()
        val fromDisk = ann.client.attachments.upload(thread, source) { done, total -> progress.set(done to total) }
        assertTrue(progress.get().let { (done, total) -> done == total && total >= data.size })
        ann.client.send(thread, "files", files = listOf(fromDisk, ann.client.attachments.upload(thread, "a.txt", "note".toByteArray())))

        val (first, second) = ben.client.messages().first().files
        val destination = source.resolveSibling("copy.bin")
        ben.client.attachments.download(first, destination) { _, _ -> error("a failing listener is ignored") }
        assertContentEquals(data, destination.readBytes())
        assertEquals("a.txt" to "note", second.name to ben.client.attachments.read(second).decodeToString())
        assertEquals("too_large", assertFailsWith<MessengerException> { ben.client.attachments.read(first, maxBytes = 10) }.code)
        assertFalse(first.key.contentToString() in first.toString())
    }

    @Test
    fun `groups and channels are managed`() = scenario {
        val (ann, ben) = conversation(allowReadable = true)
        val benId = assertNotNull(ann.client.users.find(ben.name)).userId
        val group = ann.client.threads.createGroup("Team", listOf(benId))
        assertTrue(group.isEncrypted)
        ann.client.send(group.id, "${mention(benId, "Ben")} welcome", parseMentions = true)
        assertEquals(listOf(benId), ben.client.messages().first().mentions)
        ann.client.threads.removeMember(group.id, benId)
        assertEquals(listOf(ann.client.userId), ann.client.threads.members(group.id).members.map { it.userId })

        val channel = ann.client.threads.createChannel("news-${ann.name}")
        assertFalse(ben.client.threads.joinChannel(channel.id).isEncrypted)
        val root = ann.client.send(channel.id, "root")
        assertEquals(MessageKind.PLAIN, ben.client.messages().first().kind)
        assertEquals(root.id, ben.client.send(channel.id, "under", rootId = root.id).rootId)
    }

    @Test
    fun `history is filtered, and reply threads are followed`() = scenario {
        val (annAccount, benAccount, thread) = conversation()
        val (ann, ben) = annAccount.client to benAccount.client
        val root = ann.send(thread, "a")
        val reply = ann.send(thread, "b", rootId = root.id)
        val last = ann.send(thread, "c", files = listOf(ann.attachments.upload(thread, "a.txt", "note".toByteArray())))
        fun List<Message>.texts() = joinToString("") { it.text }
        assertEquals("b", ann.history(thread, after = root.id, beforeTime = Instant.parse(last.createdAt)).texts())
        assertEquals("a", ann.history(thread, count = 1, afterTime = Instant.MIN, beforeTime = Instant.MAX).texts())
        val filters = listOf(HistoryFilter.Replies(root.id), HistoryFilter.WithoutReplies, HistoryFilter.Media)
        assertEquals(listOf("b", "ac", "c"), filters.map { ann.history(thread, filter = it).texts() })
        assertFailsWith<IllegalArgumentException> { ann.history(thread, before = last.id, beforeTime = Instant.MAX) }

        assertEquals(reply.id, ben.replyThreads.get(root.id).lastReplyId)
        for (page in listOf(ben.replyThreads.list(thread), ben.replyThreads.followed())) {
            assertEquals(listOf(root.id to 1L), page.replyThreads.map { it.rootId to it.unreadCount })
        }
        assertEquals(0L, ben.replyThreads.markRead(root.id, reply.id).unreadCount)
        assertFalse(ben.replyThreads.setFollowing(root.id, false).following)
    }

    @Test
    fun `a message with metadata is forwarded and deleted for me`() = scenario {
        val (annAccount, benAccount, encrypted) = conversation(allowReadable = true)
        val (ann, ben) = annAccount.client to benAccount.client
        val readable = ann.threads.openDirect(ben.userId, readable = true).id
        val metadata = """{"order":42}"""
        val sent = ann.send(readable, "shipped", metadataJson = metadata)
        assertEquals(metadata, ben.messages().first().metadataJson)
        assertFailsWith<MessengerException.InvalidRequest> { ann.queue(readable, "shipped", metadataJson = "[]") }
        ben.react(sent, "👍")
        assertNotNull(ann.reactions(sent).single().reactedAt)

        val (copy, repeated) = List(2) { ann.forward(sent, encrypted, key = "once") }
        assertEquals(Triple(repeated.id, encrypted, true), Triple(copy.id, copy.threadId, copy.forwarded))
        ann.deleteForMe(listOf(sent, copy))
        assertEquals(emptyList(), ann.history(readable) + ann.history(encrypted))
        assertEquals(Event.Removed(readable, sent.id), ann.next<Event.Removed>())
        assertEquals("shipped", ben.history(readable).single().text)
    }

    @Test
    fun `the unread marker and privacy settings are changed`() = scenario {
        val (account, _, thread) = conversation()
        val ann = account.client
        assertEquals(Capabilities(encryptedThreads = true, readableThreads = true), ann.threads.capabilities())
        for (isMarked in listOf(true, false)) {
            ann.threads.markUnread(thread, isMarked)
            assertEquals(isMarked, ann.threads.list().threads.single().markedUnread)
        }
        val expected = ann.users.privacy().copy(lastSeen = Audience.NOBODY, readReceipts = Audience.NOBODY)
        assertEquals(expected, ann.users.setPrivacy(lastSeen = Audience.NOBODY, readReceipts = Audience.NOBODY))
        assertEquals(expected.copy(search = Audience.NOBODY), ann.users.setPrivacy(search = Audience.NOBODY))
    }

    @Test
    fun `a linked device receives the history`() = scenario {
        val (ann, _, thread) = conversation()
        ann.client.send(thread, "before the phone")
        val phone = keep(Messenger.signIn(options(), ann.name, PASSWORD)).also { it.ready() }
        val code = CompletableDeferred<String>()
        val matched = CompletableDeferred<Boolean>()
        launch {
            val link = ann.client.security.link()
            assertEquals(LinkStep.EnterCode, link.next())
            matched.complete(link.enterCode(code.await()))
        }

        val link = phone.security.link()
        code.complete(assertIs<LinkStep.ShowCode>(link.next()).code)
        assertTrue(matched.await())
        assertEquals(LinkStep.Confirm, link.next())
        assertEquals(Confirmation.ACCEPTED, link.confirm(true))
        phone.security.restoreBackup(assertIs<LinkStep.Received>(link.next()).recoveryKey)
        assertEquals(listOf("before the phone"), phone.storedHistory(thread).map { it.text })
    }
}
