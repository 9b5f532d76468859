"""An ordinary Bolt app. It serves a request URL if PORT is set, and otherwise uses Socket Mode."""

import os
import re

from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler

app = App()


@app.message(re.compile(r"^echo (.*)"))
def echo(message, context, say):
    say(f"echoed {context['matches'][0]}", thread_ts=message["ts"])


@app.event("message")
def ignore():
    pass


@app.event("app_mention")
def tour(event, client, say):
    channel = event["channel"]
    draft = say("working")
    client.reactions_add(channel=channel, timestamp=event["ts"], name="eyes")
    client.files_upload_v2(channel=channel, filename="log.txt", content="all is well", initial_comment="the *log*")
    seen = [it for page in client.conversations_history(channel=channel, limit=2) for it in page["messages"]]
    replies = client.conversations_replies(channel=channel, ts=seen[-1]["ts"])["messages"]
    name = client.users_info(user=event["user"])["user"]["name"]
    client.chat_update(channel=channel, ts=draft["ts"], text=f"{name} has {len(seen)} messages, {len(replies)} in a thread")


@app.command("/deploy")
def deploy(ack, command, say):
    ack("Asking the room")
    button = {"type": "button", "text": {"type": "plain_text", "text": "Approve"}, "action_id": "go", "value": command["text"]}
    question = {"type": "mrkdwn", "text": f"Deploy {command['text']}?"}
    say(text="Deploy?", blocks=[{"type": "section", "text": question, "accessory": button}])


@app.action("go")
def approve(ack, body, action, respond):
    ack()
    respond(f"<@{body['user']['id']}> approved {action['value']}")


if "PORT" in os.environ:
    app.start(port=int(os.environ["PORT"]))
else:
    SocketModeHandler(app).start()
