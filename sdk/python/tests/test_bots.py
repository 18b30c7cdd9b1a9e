"""Streamed replies, cards and interactions, against a cluster."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import PATIENCE, eventually, next_change, wait_for_text

import messenger_sdk as sdk
from messenger_sdk import events

BUTTON = {"type": "button", "id": "deploy", "label": "Deploy", "value": "web"}
CARD = {"blocks": [{"type": "section", "text": "Deploy?"}, {"type": "actions", "id": "choice", "elements": [BUTTON]}]}
DONE = {"blocks": [{"type": "header", "text": "Deployed"}]}
FORM = {"title": "Deploy", "blocks": [{"type": "input", "id": "reason", "label": "Reason", "element": {"type": "text"}}]}


def next_frame(messenger, kind):
    return next(event.frame for event in messenger.events(timeout=PATIENCE) if isinstance(event, events.Other) and event.frame["t"] == kind)


async def test_the_iterator_and_the_message_end_together(bot, options, person):
    ann = await asyncio.to_thread(person, "ann")
    thread = ann.open_direct(bot.user_id, readable=True)
    closed = []

    async def answer(then):
        try:
            yield "so far"
            await then(await asyncio.to_thread(wait_for_text, ann, thread.id, "so far"))
            await asyncio.Event().wait()
        finally:
            closed.append(asyncio.get_running_loop())

    async def fail(_):
        raise OSError("no model")

    async def cancel(_):
        streaming.cancel()

    def last():
        return [(message.text, message.stream_state, message.card) for message in ann.history(thread.id, limit=1)]

    async with sdk.Messenger.with_token(options("helper"), bot.environment["MESSENGER_API_KEY"]) as helper:
        stopped = await helper.stream(thread.id, answer(lambda message: asyncio.to_thread(ann.stop_stream, message)), card=CARD)
        assert (stopped.text, stopped.stream_state, stopped.card) == ("so far", "stopped", None)

        with pytest.raises(OSError, match="no model"):
            await helper.stream(thread.id, answer(fail), card=CARD)
        assert last() == [("so far", "finished", None)]

        streaming = asyncio.ensure_future(helper.stream(thread.id, answer(cancel)))
        await asyncio.wait([streaming])
        assert streaming.cancelled()
        eventually(lambda: last() == [("so far", "finished", None)])
        assert closed == [asyncio.get_running_loop()] * 3

        with pytest.raises(sdk.InvalidRequestError):
            await helper.stream(thread.id, ["kept"], card={"blocks": [{"type": "unknown"}]})
        assert last() == [("kept", "finished", None)]
        assert (await helper.stream(thread.id, [])).stream_state == "finished"


def test_a_bot_handles_a_click_and_a_form_without_reading_its_messages(helper, person):
    ann = person("ann")
    thread = ann.open_direct(helper.user_id, readable=True)
    sent = helper.send(thread.id, "", card=CARD, timeout=PATIENCE)
    assert "Deploy?" in sent.text
    assert sent.card == next(ann.messages(timeout=PATIENCE)).card == CARD

    def serve():
        for interaction in helper.interactions():
            if interaction.type == "click":
                interaction.update_message(card=DONE)
                interaction.open_form(FORM, callback_id="why", metadata=f"{interaction.element_id} {interaction.values[0]}")
            elif interaction.inputs["reason"] == ["?"]:
                interaction.show_errors({"reason": "Be specific."})
            else:
                interaction.reply_privately(f"{interaction.user_id} {interaction.callback_id} {interaction.metadata}")

    with ThreadPoolExecutor() as threads:
        serving = threads.submit(serve)
        try:
            click = {"block_id": "choice", "element_id": "deploy"}
            assert ann.request("POST", f"/v1/threads/{thread.id}/messages/{sent.id}/interactions", click)["result"] == "accepted"
            submission = {"state": next_frame(ann, "form")["state"], "type": "submit"}
            assert ann.request("POST", "/v1/interactions", submission | {"inputs": {"reason": ["?"]}})["errors"] == {"reason": "Be specific."}
            assert ann.request("POST", "/v1/interactions", submission | {"inputs": {"reason": ["a fix"]}})["result"] == "accepted"
            assert next_frame(ann, "private_message")["content"] == f"{ann.user_id} why deploy web"
            assert ann.get_message(thread.id, sent.id).card == DONE

            helper.edit(sent, "Deployed", card=CARD)
            assert next_change(ann, lambda message: message.card == CARD).text == "Deployed"
            helper.edit(sent, "Deployed")
            assert next_change(ann, lambda message: message.card is None).text == "Deployed"
        finally:
            helper.close()
        serving.result(PATIENCE)


def test_a_slash_command_gets_private_replies(helper, person):
    ann = person("ann")
    thread = ann.open_direct(helper.user_id, readable=True)
    helper.set_commands([sdk.SlashCommand("secret")])
    ann.send(thread.id, "/secret", timeout=PATIENCE)
    helper.interaction_of(next(helper.messages(timeout=PATIENCE))).reply_privately("first")
    assert next_frame(ann, "private_message")["content"] == "first"
    helper.send_private(thread.id, ann.user_id, card=DONE)
    assert next_frame(ann, "private_message")["card"] == DONE


def test_no_card_stream_or_private_message_is_sent_to_an_encrypted_thread(helper, person):
    ann = person("ann")
    thread = helper.open_direct(ann.user_id)
    sent = helper.send(thread.id, "encrypted", timeout=PATIENCE)
    started = threading.Event()
    for call in (
        lambda: helper.queue(thread.id, "secret", card=CARD),
        lambda: helper.edit(sent, "secret", card=CARD),
        lambda: helper.stream(thread.id, iter(started.set, "")),
        lambda: helper.send_private(thread.id, ann.user_id, "secret"),
        lambda: helper.interaction_of({"type": "click", "thread_id": thread.id}),
    ):
        with pytest.raises(sdk.EncryptionError, match="encryption_mismatch"):
            call()
    assert not started.is_set()
    assert helper.waiting() == []
