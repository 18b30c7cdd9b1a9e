import asyncio
import inspect
import shutil
import signal
import sys
import uuid
from contextlib import ExitStack, closing
from dataclasses import dataclass

import pytest
from harness import PASSWORD, PATIENCE, Cluster, Process

from messenger_sdk import Options, blocking

# A shell ignores SIGINT in a background job, and the programs under test would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    """Run a coroutine test on a new event loop, with a deadline."""
    test = pyfuncitem.obj
    if not inspect.iscoroutinefunction(test):
        return None
    arguments = {name: pyfuncitem.funcargs[name] for name in inspect.signature(test).parameters}
    asyncio.run(asyncio.wait_for(test(**arguments), PATIENCE))
    return True


@pytest.fixture(scope="session")
def cluster(tmp_path_factory):
    directory = tmp_path_factory.mktemp("cluster")
    cluster = Cluster(directory / "data")
    try:
        cluster.wait_until_ready()
        yield cluster
    finally:
        cluster.stop()
        shutil.rmtree(directory)


@pytest.fixture
def options(cluster, tmp_path):
    return lambda name, **settings: Options(cluster.servers, tmp_path / name, **{"allow_readable": True, "request_timeout": 45, **settings})


@pytest.fixture
def unique():
    return lambda name: f"{name}-{uuid.uuid4().hex[:12]}"


@pytest.fixture
def person(options, unique):
    """Return a function that registers a user on the blocking interface."""
    with ExitStack() as stack:

        def register(name):
            messenger = stack.enter_context(blocking.Messenger.register(options(name), unique(name), PASSWORD))
            messenger.ready()
            return messenger

        yield register


@dataclass
class Bot:
    user_id: str
    environment: dict


@pytest.fixture
def bot(cluster, options, unique):
    name = unique("bot")
    cluster.run("user", "create", name, "--bot")
    key = cluster.run("key", "create", "--user", name, "--scopes", "chat.read,chat.write,webhooks")
    environment = {"MESSENGER_SERVER": ",".join(cluster.servers), "MESSENGER_API_KEY": key}
    with closing(blocking.Messenger.with_token(options("lookup"), key)) as messenger:
        return Bot(messenger.user_id, environment)


@pytest.fixture
def helper(bot, options):
    """The bot, connected on the blocking interface."""
    with blocking.Messenger.with_token(options("helper"), bot.environment["MESSENGER_API_KEY"]) as messenger:
        messenger.ready()
        yield messenger


@pytest.fixture
def python(tmp_path):
    """Return a function that starts a Python program in the test's directory."""
    with ExitStack() as stack:

        def start(*arguments, **environment):
            process = Process([sys.executable, "-I", "-u", *arguments], tmp_path, **environment)
            stack.callback(process.stop)
            return process

        yield start
