"""Signs in with the official Python client, calls the tools in SETTINGS, and prints the results."""

import asyncio
import json
import os

import httpx2
from mcp import Client
from mcp.client.oauth import BrowserAuth
from mcp.client.streamable_http import streamable_http_client

SETTINGS = json.loads(os.environ["SETTINGS"])


async def consent(url: str) -> None:
    """Does what the user does in a browser."""
    async with httpx2.AsyncClient(follow_redirects=True, trust_env=False, timeout=30) as browser:
        page = await browser.get(url)
        assert "Test assistant" in page.text, page.text
        form = {"username": SETTINGS["username"], "password": SETTINGS["password"], "decision": "allow"}
        granted = await browser.post(page.url, data=form, headers={"sec-fetch-site": "same-origin"})
        granted.raise_for_status()


async def main() -> None:
    async with asyncio.timeout(120), asyncio.TaskGroup() as tasks:

        async def open_url(url: str) -> None:
            tasks.create_task(consent(url))

        auth = BrowserAuth("Test assistant", open_url=open_url)
        async with (
            httpx2.AsyncClient(auth=auth, trust_env=False, timeout=30) as http,
            Client(streamable_http_client(SETTINGS["url"], http_client=http), mode=SETTINGS["mode"]) as client,
        ):
            tools = [tool.name for tool in (await client.list_tools()).tools]
            results = []
            for name, arguments, *_ in SETTINGS["calls"]:
                result = await client.call_tool(name, arguments)
                results.append(result.structured_content or str(result.content))
            print(json.dumps({"protocol": client.protocol_version, "tools": tools, "results": results}))


asyncio.run(main())
