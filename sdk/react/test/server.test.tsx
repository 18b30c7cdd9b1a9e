import { ChatProvider, Composer, Conversation, ConversationList, MessageList, ReplyThread, useUnreadTotal } from "messenger-react";
import { version } from "react";
import { renderToString } from "react-dom/server";
import { expect, test, vi } from "vitest";

test("a server renders the outer elements without a warning or a token request", () => {
  expect(version.split(".")[0]).toBe(process.env["REACT_VERSION"]);
  const warn = vi.spyOn(console, "error");
  const token = vi.fn(() => null);
  const Badge = () => <b>{useUnreadTotal()}</b>;
  const html = renderToString(
    <ChatProvider server="http://127.0.0.1:1" token={token} locale="ar" theme="dark">
      <Badge />
      <ConversationList />
      <Conversation thread="t" />
      <MessageList thread="t" />
      <Composer thread="t" />
      <ReplyThread thread="t" root="1" />
    </ChatProvider>,
  );
  expect(html).toMatch(/^<b>0<\/b>(<div class="messenger-box [^"]*" dir="rtl" lang="ar" data-messenger-theme="dark"><\/div>){5}$/);
  expect(warn).not.toHaveBeenCalled();
  expect(token).not.toHaveBeenCalled();
});

test("a missing provider is reported", () => {
  expect(() => renderToString(<ConversationList />)).toThrow("inside a <ChatProvider>");
});
