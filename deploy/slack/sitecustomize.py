"""Redirects slack_sdk and Apprise to SLACK_API_URL. Python loads this file if its directory is in PYTHONPATH."""

import os
import sys
from importlib.machinery import PathFinder

URL = os.environ.get("SLACK_API_URL", "").strip().rstrip("/") + "/"
if not URL.startswith(("http://", "https://")):
    print("Set SLACK_API_URL, for example to https://chat.example.com/slack/api/", file=sys.stderr, flush=True)
    # Python would continue after an exception here, and the program would send its token to Slack.
    os._exit(2)

BASE_URL = property(lambda _client: URL, lambda _client, _ignored: None)

# For each module: the class, the attribute that holds Slack's address, and its replacement.
PATCHES = {
    "slack_sdk.web.base_client": ("BaseClient", "base_url", BASE_URL),
    "slack_sdk.web.async_base_client": ("AsyncBaseClient", "base_url", BASE_URL),
    "slack_sdk.web.legacy_base_client": ("LegacyBaseClient", "base_url", BASE_URL),
    "apprise.plugins.slack": ("NotifySlack", "api_url", URL + "{}"),
}


class PatchingFinder:
    """Patches a module when the program imports it, so that nothing is imported earlier than usual."""

    @staticmethod
    def find_spec(name, path=None, target=None):
        spec = PathFinder.find_spec(name, path, target) if name in PATCHES else None
        if spec is not None:
            execute = spec.loader.exec_module

            def execute_and_patch(module):
                execute(module)
                owner, attribute, value = PATCHES[name]
                setattr(getattr(module, owner), attribute, value)

            spec.loader.exec_module = execute_and_patch
        return spec


sys.meta_path.insert(0, PatchingFinder)
