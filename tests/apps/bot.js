// The same app as `bot.py`, in Socket Mode.

import { App } from "@slack/bolt";

const app = new App({
  token: process.env.SLACK_BOT_TOKEN,
  appToken: process.env.SLACK_APP_TOKEN,
  socketMode: true,
});

app.message(/^echo (.*)/, ({ message, context, say }) => {
  console.log(`heard ${context.matches[1]}`);
  return say({ text: `echoed ${context.matches[1]}`, thread_ts: message.ts });
});

app.event("app_mention", async ({ event, client, say }) => {
  const [{ channel }, seen] = [event, []];
  const draft = await say("working");
  await client.reactions.add({ channel, timestamp: event.ts, name: "eyes" });
  await client.files.uploadV2({
    channel_id: channel,
    filename: "log.txt",
    content: "all is well",
    initial_comment: "the *log*",
  });
  for await (const page of client.paginate("conversations.history", { channel, limit: 2 }))
    seen.push(...page.messages.filter(({ subtype }) => subtype !== "channel_join"));
  const { messages: replies } = await client.conversations.replies({ channel, ts: seen.at(-1).ts });
  const { user } = await client.users.info({ user: event.user });
  await client.chat.update({
    channel,
    ts: draft.ts,
    text: `${user.name} has ${seen.length} messages, ${replies.length} in a thread`,
  });
});

app.command("/deploy", async ({ ack, command, say }) => {
  await ack("Asking the room");
  const accessory = {
    type: "button",
    text: { type: "plain_text", text: "Approve" },
    action_id: "go",
    value: command.text,
  };
  await say({
    text: "Deploy?",
    blocks: [{ type: "section", text: { type: "mrkdwn", text: `Deploy ${command.text}?` }, accessory }],
  });
});

app.action("go", async ({ ack, body, action, respond }) => {
  await ack();
  await respond(`<@${body.user.id}> approved ${action.value}`);
});

await app.start();
