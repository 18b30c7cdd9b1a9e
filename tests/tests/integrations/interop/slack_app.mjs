// An ordinary Bolt app for the tests in slack.rs. Only its base URL and credentials are specific to the cluster.
// It prints its HTTP port, or 0 in Socket Mode, and exits when its standard input closes.
import { createRequire } from "node:module";

const env = process.env;
const { App, LogLevel } = createRequire(`${env.SLACK_PACKAGES}/`)("@slack/bolt");
const socketMode = env.TRANSPORT === "socket";
const app = new App({
  token: env.SLACK_BOT_TOKEN,
  ...(socketMode ? { socketMode, appToken: env.SLACK_APP_TOKEN } : { signingSecret: env.SLACK_SIGNING_SECRET }),
  clientOptions: { slackApiUrl: new URL(env.SLACK_API_URL).href },
  logLevel: LogLevel.WARN,
});
const plain = (text) => ({ type: "plain_text", text });

app.event("app_mention", async ({ event, say, client }) => {
  const word = event.text.split(" ").at(-1);
  if (event.text.includes("stream")) {
    const stream = client.chatStream({ channel: event.channel, thread_ts: event.ts, buffer_size: 4 });
    for (const markdown_text of ["**Streamed** ", "reply ", "to "]) await stream.append({ markdown_text });
    await stream.stop({ markdown_text: word });
    return;
  }
  await say({
    thread_ts: event.ts,
    text: `Hello <@${event.user}>, ${word}`,
    blocks: [
      { type: "section", text: { type: "mrkdwn", text: `*Deploy* ${word}?` } },
      { type: "actions", block_id: "choice", elements: [{ type: "button", action_id: "approve", text: plain("Approve"), value: word }] },
    ],
  });
});

app.command("/deploy", async ({ command, ack, respond }) => {
  await ack(`Starting ${command.text}`);
  await respond({ response_type: "in_channel", text: `Deployed ${command.text}` });
});

app.action("approve", async ({ ack, action, body, client }) => {
  await ack();
  await client.views.open({
    trigger_id: body.trigger_id,
    view: {
      type: "modal",
      callback_id: "notes",
      private_metadata: body.channel.id,
      title: plain("Release notes"),
      submit: plain("Upload"),
      blocks: [{ type: "input", block_id: "notes", label: plain("Notes"), element: { type: "plain_text_input", action_id: "text" } }],
    },
  });
  await client.chat.update({ channel: body.channel.id, ts: body.message.ts, text: `Approved ${action.value} by <@${body.user.id}>` });
});

app.view("notes", async ({ ack, view, client }) => {
  const notes = view.state.values.notes.text.value;
  if (notes === "short") return ack({ response_action: "errors", errors: { notes: "Write more." } });
  await ack();
  await client.files.uploadV2({ channel_id: view.private_metadata, filename: "notes.txt", content: notes, initial_comment: notes });
});

const server = await (socketMode ? app.start() : app.start({ host: "127.0.0.1", port: 0 }));
console.log(socketMode ? 0 : server.address().port);
process.stdin.on("end", () => process.exit()).resume();
