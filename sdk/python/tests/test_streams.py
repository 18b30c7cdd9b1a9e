"""The writer of a stream, against a simulated server."""

import asyncio
import threading

import pytest
from harness import PATIENCE

import messenger_sdk as sdk
from messenger_sdk import _streams


@pytest.fixture(autouse=True)
def short_pauses(monkeypatch):
    for name in ("_APPEND_INTERVAL_S", "_RETRY_PAUSE_S"):
        monkeypatch.setattr(_streams, name, 0.001)
    monkeypatch.setattr(_streams, "_KEEPALIVE_S", PATIENCE)


class Server:
    """Each request waits until the test supplies its response."""

    def __init__(self):
        self._requests = asyncio.Queue()

    def write(self, chunks):
        return asyncio.ensure_future(_streams.StreamWriter(self._post, None).write(chunks, None))

    async def _post(self, route, body):
        response = asyncio.get_running_loop().create_future()
        self._requests.put_nowait(((route, body), response))
        return await response

    async def expect(self, route, **body):
        request, response = await self._requests.get()
        assert request == (route, body)
        return response


def appended(offset):
    return {"state": "open", "offset": offset}


async def test_chunks_are_coalesced_and_sent_again_from_the_offset_of_the_server():
    server, pending = Server(), asyncio.Queue()

    async def chunks():
        while (chunk := await pending.get()) is not None:
            yield chunk
            pending.task_done()

    writing = server.write(chunks())
    pending.put_nowait("☕")
    response = await server.expect("stream", offset=0, text="☕")
    for _ in range(1000):
        pending.put_nowait("a")
    await pending.join()
    response.set_exception(sdk.NetworkError("lost", retryable=True))
    (await server.expect("stream", offset=0, text="☕" + "a" * 1000)).set_result(appended(1003))
    pending.put_nowait("b")
    (await server.expect("stream", offset=1003, text="b")).set_result(appended(1001))
    (await server.expect("stream", offset=1001, text="aab")).set_result(appended(1004))
    pending.put_nowait(None)
    (await server.expect("stream/finish", content="☕" + "a" * 1000 + "b")).set_exception(sdk.UnavailableError("no leader", retryable=True))
    (await server.expect("stream/finish", content="☕" + "a" * 1000 + "b")).set_result({})
    await writing


async def test_text_beyond_the_limit_is_truncated_between_characters():
    async def chunks():
        yield "a" * 65_534 + "☕"

    server = Server()
    writing = server.write(chunks())
    (await server.expect("stream/finish", content="a" * 65_534)).set_result({})
    with pytest.raises(sdk.InvalidRequestError, match="too_long"):
        await writing


async def test_a_blocked_iterator_times_out_and_is_closed_when_it_continues():
    entered, resume, closed = threading.Event(), threading.Event(), threading.Event()

    def chunks():
        try:
            entered.set()
            resume.wait(PATIENCE)
            yield "late"
        finally:
            closed.set()

    server = Server()
    writer = _streams.StreamWriter(server._post, None)
    writing = asyncio.ensure_future(writer.write(chunks(), None))
    await asyncio.to_thread(entered.wait, PATIENCE)
    writer._idle_timeout = 0
    (await server.expect("stream/finish", content="")).set_result({})
    with pytest.raises(TimeoutError, match="yielded nothing"):
        await writing
    resume.set()
    assert await asyncio.to_thread(closed.wait, PATIENCE)
