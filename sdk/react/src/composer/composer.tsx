// Where messages are written.

import { mentionsOf } from "messenger-sdk";
import { may, slowModeOf } from "messenger-sdk/chat";
import { endsInFence } from "messenger-sdk/text";
import type * as React from "react";
import { useEffect, useId, useLayoutEffect, useRef, useState } from "react";
import { extensionsOf } from "../attention/extensions.js";
import { extrasChunk, filesChunk } from "../chunks.js";
import { useApp } from "../conversation/apps.js";
import { paneOf, panesOf, stepFocus, useComposerMode } from "../conversation/pane.js";
import { pickEmoji } from "../emoji/pick-emoji.js";
import { useStore } from "../hooks/store.js";
import { Attachments } from "../message/attachments.js";
import { useUi } from "../shared/context.js";
import { focus } from "../shared/dom.js";
import { hasMouse } from "../shared/viewport.js";
import { Icon, IconButton } from "../shared/icons.js";
import { hasCommand, isComposing, nativeOf } from "../shared/keys.js";
import { useLazy, withLazy } from "../shared/lazy.js";
import type { MenuEvent } from "../shared/overlays.js";
import { replaceable } from "../shared/parts.js";
import { conversationWords } from "../strings/conversation.js";
import { preview } from "../text/preview.js";
import { useDrop } from "./drop.js";
import { post, type Written } from "./post.js";
import { useText } from "./text.js";
import { useTyped } from "./typed.js";

/** What a message may hold, encrypted and encoded. */
const BYTES_MAX = 45_000;
const READABLE_BYTES_MAX = 65_536;
const REASON_MAX = 256;
const AT = /[@＠]/;
/** A path such as `/usr/bin` is not a command. */
const COMMAND = /^\/([\p{L}\p{N}][\p{L}\p{N}_-]*)(?:@\S+)?(?:\s|$)/u;

export interface ComposerOptions {
  /** Sends replies under this message. */
  root?: string | undefined;
  /** Focuses the field when it is mounted, except on a touch screen. */
  autoFocus?: boolean | undefined;
  hidden?: boolean | undefined;
  /** Called after the user has declined a message request. */
  onDeclined?: (() => void) | undefined;
}

/** The delimiters that a formatting shortcut puts around the selection. */
function delimiterOf(event: React.KeyboardEvent): string | undefined {
  const delimiters: Record<string, string> = event.shiftKey ? { x: "~~" } : { b: "**", i: "_" };
  return hasCommand(event) ? delimiters[event.key.toLowerCase()] : undefined;
}

export const ComposerForm = /* @__PURE__ */ replaceable("Composer", function ComposerForm({ thread, root, hidden, autoFocus }) {
  const ui = useUi();
  const { chat, t, fullPage, me, authorOf, titleOf, explain, fail, notify, duration } = ui;
  const words = conversationWords(t);
  const [pane] = useState(() => paneOf(chat, thread.id, root));
  const [mode, onMode] = useComposerMode(thread.id, root);
  // `text` is the message as it is sent, and `typed` is what the field displays.
  const { text, setText, reason: why, setReason: setWhy } = useText(pane, mode);
  const currentDraft = (): string => pane.text.peek();
  const { labels, channels, typedOf, textOf, finished } = useTyped(mode?.kind === "edit" ? mode : text === "");
  const typed = typedOf(text);
  const input = useRef<HTMLTextAreaElement>(null);
  const kindId = useId();
  const isEdit = mode?.kind === "edit";
  const isCommand = !isEdit && text.startsWith("/");
  const mayComplete = /(?:^|[\s(])(?:#|:[\w+-])/.test(typed);
  const mayMention = AT.test(typed);
  const extras = useLazy(extrasChunk, isEdit || isCommand || mayComplete || mayMention || slowModeOf(thread, me) > 0);
  /** The text that was last sent, saved as an edit or scheduled. */
  const [sent, setSent] = useState("");

  useLayoutEffect(() => {
    const field = (pane.field = input.current);
    return () => void (pane.field === field && (pane.field = null));
  }, []);
  useEffect(() => void ((autoFocus ?? fullPage) && hasMouse() && focus(input.current)), []);
  useLayoutEffect(() => void (mode !== null && !mode.isRestored && focus(input.current)), [mode]);

  // As tall as its text, where the browser does not do it.
  useLayoutEffect(() => {
    const element = input.current;
    if (element === null || CSS.supports("field-sizing", "content")) return;
    element.style.height = "auto";
    element.style.height = `${element.scrollHeight}px`;
  }, [text]);

  const reportTyping = (stop: boolean): void =>
    void (root === undefined && chat.call("typing", { thread: thread.id, stop }).catch(() => undefined));

  const type = (value: string): void => {
    setText(textOf(value));
    if (!isEdit) reportTyping(value === "");
  };

  const leaveMode = (): void => {
    onMode(mode?.quote ?? null);
    pane.draft.store();
    focus(input.current);
  };

  const hasSubmitted = useStore(pane.submitted).length > 0;
  const hasFiles = useStore(pane.chosen).length > 0 && !isEdit;
  const { ScheduleButton } = useStore(extensionsOf(chat));
  const isRecording = useStore(pane.recording) !== null;
  // Only that module chooses files and starts recordings, so it is loaded if there are any.
  const { loaded } = filesChunk;
  const choose = (files: File[], folders: string[] = []): void => {
    if (files.length + folders.length > 0) withLazy(filesChunk, (loaded) => loaded.choose(ui, pane, files, false, folders), fail);
    focus(input.current);
  };
  const isDropping = useDrop(pane, choose);

  useApp(thread);
  /** The menu is positioned from a click event, so the click is repeated once its code is loaded. */
  const attach = (event: MenuEvent): void => {
    const button = event.currentTarget as HTMLElement;
    if (filesChunk.loaded) filesChunk.loaded.openAttachMenu(ui, event, { pane, thread, root });
    else withLazy(filesChunk, () => button.click(), fail);
  };

  const postMessage = (said: string, files: Written["files"]): void => {
    const quote = pane.mode.peek();
    const onSent = (): void => {
      setSent(said);
      pane.list?.toEnd();
    };
    onMode(null);
    setSent("");
    post(ui, pane, { thread: thread.id, root, text: said, quote, files, onSent });
    focus(input.current);
  };

  const submit = (): void => {
    const said = finished(textOf(typedOf(currentDraft())).trim());
    const files = pane.chosen.peek().length > 0 ? loaded?.collect(pane) : undefined;
    // A second Enter can arrive before the emptied composer is rendered.
    if (said === "" && !files) return;
    pane.text.value = "";
    postMessage(said, files ?? []);
  };

  const onScheduled = (): void => {
    setSent(finished(text));
    if (currentDraft() === text) setText("");
  };

  const isEmpty = text.trim() === "" && !hasFiles && !(isEdit && mode.message.files.length > 0);
  const send = (): void => {
    const said = text.trim();
    if (isEmpty) return;
    const { length } = new TextEncoder().encode(said);
    const most = thread.readable ? READABLE_BYTES_MAX : BYTES_MAX;
    if (length > most) {
      notify(words.tooLong(length, most));
      return;
    }
    const failure = chat.failure.peek();
    if (failure !== null) {
      notify(explain(failure.error));
      return;
    }
    if (!isEdit && mentionsOf(said).mentionAll && !may(thread, me, "mention_all")) {
      notify(words.adminsMentionAll);
      return;
    }
    if (mode?.kind === "edit") {
      if (said === mode.message.text) return leaveMode();
      const saving = extrasChunk.loaded;
      // The edit stays open until the code that saves it is loaded.
      if (!saving) return withLazy(extrasChunk, () => pane.mode.peek() === mode && input.current?.form?.requestSubmit(), fail);
      saving.saveEdit(ui, pane, { thread, message: mode.message, text: finished(said), reason: why, onSaved: setSent });
      return leaveMode();
    }
    const [start = "", name] = COMMAND.exec(said) ?? [];
    if (name === undefined) return submit();
    const isCurrent = (): boolean => input.current !== null && currentDraft() === text;
    const clear = (): void => void (isCurrent() && type(""));
    const command = { thread, root, text: said, name, rest: said.slice(start.length), hasFiles, isCurrent, submit, clear };
    withLazy(extrasChunk, ({ runCommand }) => void runCommand(ui, command), fail);
  };

  /** Whoever holds the button speaks until they let go. */
  const record = (event: React.MouseEvent): void => {
    const press = { isHeld: event.type === "pointerdown", x: event.clientX };
    const end = (): void => void (press.isHeld = false);
    for (const kind of ["pointerup", "pointercancel"]) addEventListener(kind, end, { once: true });
    withLazy(filesChunk, (loaded) => loaded.record(chat, pane, press), fail);
  };

  const keys = (event: React.KeyboardEvent): void => {
    if (isComposing(nativeOf(event))) return;
    const delimiter = delimiterOf(event);
    if (delimiter !== undefined) {
      event.preventDefault();
      wrap(delimiter);
      return;
    }
    // A touch keyboard has no other way to begin a line.
    if (event.key === "Enter" && !event.shiftKey && !event.altKey && hasMouse()) {
      if (!hasCommand(event) && endsInFence(typed.slice(0, input.current?.selectionStart))) return;
      event.preventDefault();
      send();
    } else if (event.key === "Escape" && mode !== null) {
      event.preventDefault();
      event.stopPropagation();
      leaveMode();
    } else if (event.key === "ArrowUp" && text === "" && !event.altKey) {
      event.preventDefault();
      stepFocus(pane, -1);
    }
  };

  /** Changes the field at once, so that the next keystroke finds the caret in place. */
  const replace = (from: number, to: number, piece: string): void => {
    const element = input.current;
    if (element === null) return;
    focus(element);
    element.setRangeText(piece, from, to, "end");
    type(element.value);
  };

  const insert = (emoji: string): void => {
    const [from, to] = [input.current?.selectionStart ?? typed.length, input.current?.selectionEnd ?? typed.length];
    // `:name:` is not recognized directly after a word.
    replace(from, to, emoji.startsWith(":") && /[\p{L}\p{N}@/]/u.test(typed.charAt(from - 1)) ? ` ${emoji}` : emoji);
  };

  /** Puts a delimiter around the selected text, or removes it. */
  const wrap = (delimiter: string): void => {
    const { value, selectionStart, selectionEnd } = input.current as HTMLTextAreaElement;
    const selected = value.slice(selectionStart, selectionEnd).trim();
    const from = value.indexOf(selected, selectionStart);
    const to = from + selected.length;
    const isWrapped = value.endsWith(delimiter, from) && value.startsWith(delimiter, to);
    const shift = isWrapped ? -delimiter.length : delimiter.length;
    if (isWrapped) replace(from + shift, to - shift, selected);
    else replace(from, to, delimiter + selected + delimiter);
    input.current?.setSelectionRange(from + shift, to + shift);
  };

  const paste = (event: React.ClipboardEvent<HTMLTextAreaElement>): void => {
    const { clipboardData: data, currentTarget: field, isTrusted } = event;
    if (!data) return;
    const [html, plain] = [data.getData("text/html"), data.getData("text/plain")];
    // Office programs add a picture of the text.
    if (!isEdit && data.files.length > 0 && !(html && plain)) {
      event.preventDefault();
      choose([...data.files]);
    } else if (html) {
      const pasted = { html, plain, isTrusted, value: field.value, from: field.selectionStart, to: field.selectionEnd };
      // The browser inserts the plain text, which remains if the converter fails to load or to convert.
      import("./paste/index.js").then(({ formatPasted }) => formatPasted(field, pasted)).catch(() => undefined);
    }
  };

  const activate = (): void => void (panesOf(chat).active = pane);
  return (
    <form
      className="composer"
      hidden={hidden}
      onFocus={activate}
      onPointerDown={activate}
      onSubmit={(event) => {
        event.preventDefault();
        // React would deliver it to a form of the application, even through a portal.
        event.stopPropagation();
        send();
      }}
    >
      {AT.test(sent) && extras && <extras.Unmentioned key={sent} thread={thread} text={sent} field={input} onClose={() => setSent("")} />}
      {mode !== null && (
        <div className="mode">
          <Icon name={mode.kind === "edit" ? "edit" : "reply"} size={18} />
          <span className="lines">
            <span className="clip name">{mode.kind === "edit" ? words.editing : words.replyingTo(authorOf(mode.message))}</span>
            <span className="clip quiet small" dir="auto">
              {preview(ui, mode.message)}
            </span>
          </span>
          {mode.message.files.length > 0 && <Attachments message={mode.message} small />}
          <IconButton icon="close" label={t.cancel} onClick={leaveMode} />
        </div>
      )}
      {isEdit && (
        <label className="field reason">
          <span className="quiet">{t.editReason}</span>
          <input
            className="input"
            dir="auto"
            value={why}
            maxLength={REASON_MAX}
            onInput={(event) => setWhy(event.currentTarget.value)}
            onKeyDown={(event) => event.key === "Escape" && keys(event)}
          />
        </label>
      )}
      {isCommand && extras && <extras.Commands thread={thread.id} text={text} field={input} onPick={type} />}
      {mayMention && extras && <extras.Mentions thread={thread} text={typed} field={input} labels={labels} onPick={replace} />}
      {mayComplete && extras && <extras.Completions thread={thread} text={typed} field={input} channels={channels} onPick={replace} />}
      <p id={kindId} className={thread.readable && root === undefined ? "seal" : "sr"}>
        {thread.readable ? (
          <>
            <Icon name="eye" size={14} />
            {t.readableHere}
          </>
        ) : (
          t.kinds.e2e
        )}
      </p>
      {!isEdit && extras && <extras.SlowMode thread={thread} />}
      {isDropping && <div className="drop">{words.dropHere}</div>}
      {hasSubmitted && loaded && <loaded.SubmittedMessages pane={pane} />}
      {hasFiles && loaded && <loaded.Tray pane={pane} thread={thread} />}
      {isRecording && loaded && <loaded.Recorder pane={pane} onDone={(file) => postMessage("", [file])} />}
      <div className="write" hidden={isRecording}>
        <IconButton icon="smile" label={t.emoji} onClick={(event) => pickEmoji(ui, event, t.emoji, insert)} />
        <textarea
          ref={input}
          rows={1}
          dir="auto"
          value={typed}
          placeholder={root !== undefined ? t.replyInThread : thread.readable ? t.message : words.encryptedMessage}
          aria-describedby={kindId}
          aria-label={root === undefined ? t.writeTo(titleOf(thread)) : t.replyInThread}
          onInput={(event) => type(event.currentTarget.value)}
          onKeyDown={keys}
          onBlur={() => reportTyping(true)}
          onPaste={paste}
        />
        {thread.ttl !== 0 && (
          <span className="ttl quiet" title={words.disappearsAfter(duration(thread.ttl))}>
            <Icon name="timer" size={18} label={words.disappearsAfter(duration(thread.ttl))} />
          </span>
        )}
        {!isEdit && <IconButton icon="clip" label={words.attach} onClick={attach} />}
        {ScheduleButton && thread.readable && mode === null && !hasFiles && !isEmpty && (
          <ScheduleButton thread={thread} root={root} text={finished(text)} onScheduled={onScheduled} />
        )}
        {isEmpty && !isEdit && "MediaRecorder" in window ? (
          <button
            type="button"
            className="send record"
            aria-label={words.record}
            title={words.record}
            onPointerDown={(event) => event.button === 0 && record(event)}
            onClick={(event) => event.detail === 0 && record(event)}
            // A touch would be a click on what stands there by then, too.
            onTouchEnd={(event) => event.preventDefault()}
            onContextMenu={(event) => event.preventDefault()}
          >
            <Icon name="microphone" size={20} />
          </button>
        ) : (
          <button type="submit" className="send" aria-label={isEdit ? t.save : t.send} title={isEdit ? t.save : t.send} disabled={isEmpty}>
            <Icon name={isEdit ? "check" : "send"} size={20} />
          </button>
        )}
      </div>
    </form>
  );
});
