"""Prints each event that arrives by Socket Mode as a line of JSON, in the order of arrival."""

import json
import os
import threading

from slack_sdk import WebClient
from slack_sdk.socket_mode import SocketModeClient


def record(text):
    envelope = json.loads(text)
    if envelope["type"] == "events_api":
        print(json.dumps(envelope["payload"]["event"]), flush=True)


web_client = WebClient(base_url=os.environ["SLACK_API_URL"])
SocketModeClient(os.environ["SLACK_APP_TOKEN"], web_client=web_client, on_message_listeners=[record]).connect()
threading.Event().wait()
