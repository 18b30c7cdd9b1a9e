from harness import free_port

PROGRAM = """
import os, pathlib, sys, warnings
from messenger_sdk import ClosedError, Options
from messenger_sdk.blocking import Messenger

def stored():
    return {path: path.read_bytes() for path in pathlib.Path("store").rglob("*") if path.is_file()}

warnings.simplefilter("ignore", DeprecationWarning)
bot = Messenger.with_token(Options(os.environ["MESSENGER_SERVER"], "store"), os.environ["MESSENGER_API_KEY"])
before = stored()
if os.fork() == 0:
    try:
        bot.waiting()
    except ClosedError:
        print("child: closed")
    bot.close()
    del bot
    sys.exit()
print("exit status:", os.wait()[1])
print("unchanged:", bool(before) and stored() == before)
print("parent:", bot.waiting())
"""


def test_a_forked_process_leaves_an_inherited_store_unchanged(bot, python):
    process = python("-c", PROGRAM, **bot.environment)
    assert process.wait() == 0
    assert process.output == ["child: closed", "exit status: 0", "unchanged: True", "parent: []"]


def test_a_forked_process_can_open_a_messenger(bot, python):
    program = """
import multiprocessing, os, warnings
from messenger_sdk import Options
from messenger_sdk.blocking import Messenger

def show(store):
    with Messenger.with_token(Options(os.environ["MESSENGER_SERVER"], store), os.environ["MESSENGER_API_KEY"]) as bot:
        print(bot.user_id)

warnings.simplefilter("ignore", DeprecationWarning)
Messenger.resume(Options(os.environ["MESSENGER_SERVER"], "parent"))
child = multiprocessing.get_context("fork").Process(target=show, args=["child"])
child.start()
child.join()
print("exit code:", child.exitcode)
"""
    process = python("-c", program, **bot.environment)
    assert process.wait() == 0
    assert process.output == [bot.user_id, "exit code: 0"]


WORKERS = """
import asyncio, os, signal, warnings
from messenger_sdk import Messenger, Options

warnings.simplefilter("ignore", DeprecationWarning)

async def open_stores(count):
    await asyncio.gather(*(Messenger.resume(Options(os.environ["SERVER"], f"{os.getpid()}-{n}")) for n in range(count)))

def run_worker():
    if os.fork() == 0:
        signal.alarm(60)
        asyncio.run(open_stores(16))
        os._exit(0)
    print("exit status:", os.wait()[1])

asyncio.run(open_stores(4))
"""


def test_a_forked_process_does_not_use_the_memory_of_its_parents_threads(python):
    program = WORKERS + "for _ in range(4): run_worker()"
    # These settings make glibc overwrite freed memory, so following a stale pointer crashes.
    poison = "glibc.malloc.tcache_count=0:glibc.malloc.perturb=165"
    process = python("-c", program, SERVER=f"http://127.0.0.1:{free_port()}", GLIBC_TUNABLES=poison)
    assert process.wait() == 0
    assert process.output == ["exit status: 0"] * 4


def test_a_fork_while_the_bindings_hold_a_lock_does_not_block_the_child(python):
    program = f"""{WORKERS}
from messenger_sdk._native import messenger_ffi

with messenger_ffi._UniffiContinuationHandleMap._lock:
    run_worker()
"""
    process = python("-c", program, SERVER=f"http://127.0.0.1:{free_port()}")
    assert process.wait() == 0
    assert process.output == ["exit status: 0"]
