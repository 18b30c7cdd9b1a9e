"""Kills a node during a stream. It runs after the tests of interactions, which are not retried while leaders change."""

import signal

from harness import PATIENCE, next_change, wait_for_text

CARD = {"blocks": [{"type": "section", "text": "Was this useful?"}]}


def test_a_stream_continues_after_its_node_is_killed(cluster, helper, person):
    ann = person("ann")
    thread = ann.open_direct(helper.user_id, readable=True)
    question = ann.send(thread.id, "Coffee?", timeout=PATIENCE)
    node = cluster.servers.index(next(server for server in cluster.servers if helper.state.server in server))
    killed = []

    def answer():
        yield "café "
        wait_for_text(ann, thread.id, "café ")
        killed.append(cluster.drain(node, signal.SIGKILL)())
        yield "au "
        wait_for_text(ann, thread.id, "café au ")
        yield "lait"

    try:
        sent = helper.stream_reply(question, answer(), card=CARD)
    finally:
        if killed:
            cluster.start(node)
    received = next_change(ann, lambda message: message.stream_state == "finished")
    for message in (sent, received):
        assert (message.text, message.card, message.reply_to, message.edited_at) == ("café au lait", CARD, question.id, None)
