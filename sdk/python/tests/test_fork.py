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
