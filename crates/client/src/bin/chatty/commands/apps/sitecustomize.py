"""Makes Slack's Python libraries use SLACK_API_URL, whatever address a program gives them.

Save this as preload/sitecustomize.py, and start the program with PYTHONPATH=preload.
"""

import functools
import importlib
import os
import sys
from typing import Any


def redirect(client: type, url: str) -> None:
    original = client.__init__

    @functools.wraps(original)
    def init(self: Any, *args: Any, **kwargs: Any) -> None:
        original(self, *args, **kwargs)
        self.base_url = url

    client.__init__ = init


def main() -> None:
    url = os.environ.get("SLACK_API_URL")
    if not url:
        # Python would only warn about an exception here, and then start the program.
        print("Set SLACK_API_URL, or the program would send its tokens to Slack.", file=sys.stderr)
        os._exit(2)
    clients = {"base_client": "BaseClient", "async_base_client": "AsyncBaseClient", "legacy_base_client": "LegacyBaseClient"}
    for module, name in clients.items():
        try:
            redirect(getattr(importlib.import_module(f"slack_sdk.web.{module}"), name), url.rstrip("/") + "/")
        except ImportError:
            # The last two need aiohttp. Without it, the program can't use them either.
            pass


main()
