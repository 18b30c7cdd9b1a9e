// Where messages are written.

import { mentionsOf } from "messenger-sdk";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { duration, t } from "../../i18n";
import { draftOf, may, rejectionOf, type FileToSend, type Message, type Thread } from "messenger-sdk/chat";
import { startFailure } from "#sdk/chat/tabs/link";
import { preview } from "../../state/preview";
import { account, call, explain, me, nameOf, say, titleOf } from "../../state/store";
import { fromTyped, toTyped, type Labels } from "messenger-sdk/text";
import { Attachments, parts, withParts } from "./attachments";
import type { CommandsProps } from "./commands";
import { useDrop } from "./drop";
import { hasCommand, loadExtras } from "./extras";
import { activate, activeComposer } from "./field";
import type { MentionsProps } from "./mentions";
import { pickEmoji } from "./pick-emoji";
import { Icon, IconButton } from "../shared/icons";
import { isComposing } from "../shared/keys";
import { useLoaded } from "../shared/loaded";
import { StartFailure } from "../shared/start-failure";

/** What a message may hold, encrypted and encoded. */
const BYTES_MAX = 45_000;
const READABLE_BYTES_MAX = 65_536;
const REASON_MAX = 256;
const TYPING_MS = 3000;
const DRAFT_MS = 400;

/** Drafts that the engine has not kept yet, by account and thread: they outlast a look at another conversation. */
const unsaved = new Map<string, string>();

/** What could not be sent goes below what was written since. */
function joined(text: string, returned: string): string {
  return text === "" ? returned : `${text}\n${returned}`;
}

export interface Mode {
  kind: "reply" | "edit";
  message: Message;
  /** The text and reason of an edit that could not be saved. */
  text?: string;
  reason?: string;
}

interface Props {
  thread: Thread;
  /** The root that this composer replies under. */
  root?: string;
  hidden?: boolean;
  mode: Mode | null;
  onMode(mode: Mode | null): void;
  onSent(): void;
  /** The newest message gets the focus. */
  onUp(): void;
}

function freshKey(): string {
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36)).join("");
}

/** Opens the menu once it is there. */
function attach(event: MouseEvent, thread: string): void {
  const button = event.currentTarget as HTMLElement;
  if (parts.peek() === null) withParts(() => button.click());
  else parts.peek()?.openAttachMenu(event, thread);
}

function Commands(props: CommandsProps): JSX.Element | null {
  const loaded = useLoaded(() => import("./commands"));
  return loaded && <loaded.Commands {...props} />;
}

function Mentions(props: MentionsProps): JSX.Element | null {
  const extras = useLoaded(loadExtras);
  return extras && <extras.Mentions {...props} />;
}

/** The delimiters that a formatting shortcut puts around the selection. */
function delimiterOf(event: KeyboardEvent): string | undefined {
  const delimiters: Record<string, string> = event.shiftKey ? { x: "~~" } : { b: "**", i: "_" };
  return hasCommand(event) ? delimiters[event.key.toLowerCase()] : undefined;
}

export function Composer({ thread, root, hidden = false, mode, onMode, onSent, onUp }: Props): JSX.Element {
  // Another account may be in the same conversation, and open before this one's last call has failed.
  const { current: owner } = useRef(account.peek());
  /** The key of the chosen files and the recording. */
  const tray = root === undefined ? thread.id : `${thread.id}.${root}`;
  const place = `${owner} ${tray}`;
  const stored = draftOf(thread, root);
  // `text` is the message as it is sent, and `typed` is what the field displays.
  const [text, setText] = useState(unsaved.get(place) ?? stored);
  const [labels] = useState<Labels>(() => new Map());
  const typed = toTyped(text, labels);
  const form = useRef<HTMLFormElement>(null);
  const [why, setWhy] = useState("");
  const input = useRef<HTMLTextAreaElement>(null);
  const latest = useRef({ text, saved: stored, typedAt: 0, before: "", wasEdit: false });
  latest.current.text = text;
  const isEdit = mode?.kind === "edit";

  useEffect(() => {
    if (matchMedia("(hover: hover)").matches) input.current?.focus({ preventScroll: true });
  }, []);

  // Another tab may have written or sent it.
  useEffect(() => {
    if (isEdit || stored === latest.current.saved || document.activeElement === input.current) return;
    latest.current.saved = stored;
    setText(stored);
  }, [stored]);

  // Before the page is drawn: what is typed at once would be replaced.
  useLayoutEffect(() => {
    const { wasEdit } = latest.current;
    latest.current.wasEdit = isEdit;
    if (mode === null) return;
    // An edit can be replaced by another edit or by a quote. Its text must not become the draft.
    if (wasEdit && !isEdit) setText(latest.current.before);
    if (mode.kind === "edit") {
      if (!wasEdit) latest.current.before = latest.current.text;
      setText(mode.text ?? mode.message.text);
      setWhy(mode.reason ?? "");
    }
    input.current?.focus();
  }, [mode]);

  const editing = useRef(isEdit);
  editing.current = isEdit;
  const saveDraft = (): void => {
    const { saved } = latest.current;
    const draft = editing.current ? latest.current.before : latest.current.text;
    if (draft === saved) return;
    latest.current.saved = draft;
    unsaved.set(place, draft);
    call("draft", { thread: thread.id, root, text: draft }).then(
      () => unsaved.get(place) === draft && unsaved.delete(place),
      () => {
        if (latest.current.saved === draft) latest.current.saved = saved;
      },
    );
  };
  useEffect(() => {
    const timer = setTimeout(saveDraft, DRAFT_MS);
    return () => clearTimeout(timer);
  }, [text, isEdit, startFailure.value]);
  // The cleanup of an ordinary effect is deferred, so a composer that opens at once would not find the draft.
  useLayoutEffect(() => {
    const onHide = (): void => void (document.hidden && saveDraft());
    document.addEventListener("visibilitychange", onHide);
    return () => {
      document.removeEventListener("visibilitychange", onHide);
      saveDraft();
    };
  }, []);

  // As tall as its text, where the browser does not do it.
  useLayoutEffect(() => {
    const element = input.current;
    if (element === null || CSS.supports("field-sizing", "content")) return;
    element.style.height = "auto";
    element.style.height = `${element.scrollHeight}px`;
  }, [text]);

  const stopTyping = (): void => {
    if (latest.current.typedAt === 0) return;
    latest.current.typedAt = 0;
    void call("typing", { thread: thread.id, stop: true }).catch(() => undefined);
  };

  const type = (value: string): void => {
    setText(fromTyped(value, labels));
    if (isEdit || root !== undefined) return;
    if (value === "") stopTyping();
    else if (Date.now() - latest.current.typedAt > TYPING_MS) {
      latest.current.typedAt = Date.now();
      void call("typing", { thread: thread.id, stop: false }).catch(() => undefined);
    }
  };

  const leaveMode = (): void => {
    if (isEdit) setText(latest.current.before);
    onMode(null);
    input.current?.focus();
  };

  const loaded = parts.value;
  /** Files that go with the message. */
  const chosen = isEdit ? 0 : (loaded?.chosenIn(tray) ?? 0);
  const choose = (files: File[], folders: string[] = []): void => {
    if (files.length + folders.length > 0) withParts((loaded) => loaded.choose(tray, files, false, folders));
    input.current?.focus();
  };
  const isDropping = useDrop(choose, () => activeComposer() === form.current);

  const post = (said: string, files: FileToSend[], undo: () => void): void => {
    onMode(null);
    // Until the files are stored and typed usernames are looked up, a reload would lose the message.
    const ask = (event: Event): void => event.preventDefault();
    if (files.length > 0 || said.includes("@")) addEventListener("beforeunload", ask);
    const sent = call("send", { thread: thread.id, key: freshKey(), text: said, replyTo: mode?.message.id ?? null, files, extras: root === undefined ? {} : { rootId: root } });
    sent.finally(() => removeEventListener("beforeunload", ask)).then(onSent, (error: unknown) => {
      // Nothing typed or chosen is lost.
      undo();
      if (account.peek() === owner) loaded?.giveBack(tray, files);
      say(explain(error));
    });
    input.current?.focus();
  };

  const postWritten = (files: FileToSend[]): void => {
    const said = fromTyped(toTyped(latest.current.text, labels), labels).trim();
    latest.current.saved = "";
    unsaved.delete(place);
    setText("");
    latest.current.typedAt = 0;
    post(said, files, () => {
      if (said === "") return;
      if (input.current === null) unsaved.set(place, joined(unsaved.get(place) ?? "", said));
      else if (editing.current) latest.current.before = joined(latest.current.before, said);
      else setText((now) => joined(now, said));
    });
  };

  const hasMode = useRef(false);
  hasMode.current = mode !== null;
  const saveEdit = (message: Message, said: string): void => {
    const { before } = latest.current;
    call("edit", { thread: thread.id, id: message.id, text: said, reason: why.trim() }).catch((error: unknown) => {
      const reason = t().editFailed((thread.readable ? rejectionOf(error) : undefined) ?? explain(error));
      const reopen = (): void => onMode({ kind: "edit", message, text: said, reason: why });
      if (input.current === null || editing.current) return say(reason);
      // The edit is reopened only if that does not interrupt the user.
      if (hasMode.current || latest.current.text !== before) return say(reason, { label: t().edit, run: reopen });
      say(reason);
      reopen();
    });
  };

  const isEmpty = text.trim() === "" && chosen === 0 && !(isEdit && mode.message.files.length > 0);
  const send = (): void => {
    const said = text.trim();
    if (isEmpty) return;
    const { length } = new TextEncoder().encode(said);
    const most = thread.readable ? READABLE_BYTES_MAX : BYTES_MAX;
    if (length > most) {
      say(t().tooLong(length, most));
      return;
    }
    if (startFailure.value !== null) {
      say(explain(startFailure.value.error));
      return;
    }
    if (!isEdit && mentionsOf(said).mentionAll && !may(thread, me.peek()?.id, "mention_all")) {
      say(t().adminsMentionAll);
      return;
    }
    if (mode?.kind === "edit") {
      if (said !== mode.message.text) saveEdit(mode.message, said);
      leaveMode();
      return;
    }
    if (chosen === 0) postWritten([]);
    else void loaded?.collect(tray).then((files) => files !== null && postWritten(files));
  };

  /** Whoever holds the button speaks until they let go. */
  const record = (event: MouseEvent): void => {
    const press = { isHeld: event.type === "pointerdown", x: event.clientX };
    const end = (): void => void (press.isHeld = false);
    for (const kind of ["pointerup", "pointercancel"]) addEventListener(kind, end, { once: true });
    withParts((loaded) => loaded.record(tray, press));
  };

  const keys = (event: KeyboardEvent): void => {
    if (isComposing(event)) return;
    const delimiter = delimiterOf(event);
    if (delimiter !== undefined) {
      event.preventDefault();
      wrap(delimiter);
      return;
    }
    // A touch keyboard has no other way to begin a line.
    if (event.key === "Enter" && !event.shiftKey && !event.altKey && matchMedia("(hover: hover)").matches) {
      event.preventDefault();
      send();
    } else if (event.key === "Escape" && mode !== null) {
      event.stopPropagation();
      leaveMode();
    } else if (event.key === "ArrowUp" && text === "" && !event.altKey) {
      event.preventDefault();
      onUp();
    }
  };

  /** Changes the field at once, so that the next keystroke finds the caret in place. */
  const replace = (from: number, to: number, piece: string): void => {
    const element = input.current;
    if (element === null) return;
    element.focus();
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

  const isRecording = loaded?.isRecordingIn(tray) === true;
  return (
    <form
      ref={form}
      class="composer"
      hidden={hidden}
      onFocusIn={() => activate(form.current)}
      onPointerDown={() => activate(form.current)}
      onSubmit={(event) => {
        event.preventDefault();
        send();
      }}
    >
      <StartFailure />
      {mode !== null && (
        <div class="mode">
          <Icon name={mode.kind === "edit" ? "edit" : "reply"} size={18} />
          <span class="lines">
            <span class="clip name">{mode.kind === "edit" ? t().editing : t().replyingTo(nameOf(mode.message.sender))}</span>
            <span class="clip quiet small" dir="auto">{preview(mode.message)}</span>
          </span>
          <Attachments message={mode.message} small />
          <IconButton icon="close" label={t().cancel} onClick={leaveMode} />
        </div>
      )}
      {isEdit && (
        <label class="field reason">
          <span class="quiet">{t().editReason}</span>
          <input class="input" dir="auto" value={why} maxLength={REASON_MAX} onInput={(event) => setWhy(event.currentTarget.value)} onKeyDown={(event) => event.key === "Escape" && keys(event)} />
        </label>
      )}
      {thread.readable && !isEdit && text.startsWith("/") && <Commands thread={thread.id} text={text} field={input} onPick={type} />}
      {typed.includes("@") && <Mentions thread={thread} text={typed} field={input} labels={labels} onPick={replace} />}
      <p id={`composer-kind${root ?? ""}`} class={thread.readable && root === undefined ? "seal" : "sr"}>{thread.readable ? <><Icon name="eye" size={14} />{t().readableHere}</> : t().kinds.e2e}</p>
      {isDropping && <div class="drop">{t().dropHere}</div>}
      {chosen > 0 && loaded !== null && <loaded.Tray thread={tray} />}
      {isRecording && <loaded.Recorder thread={tray} onDone={(file) => post("", [file], () => undefined)} />}
      <div class="write" hidden={isRecording}>
        <IconButton icon="smile" label={t().emoji} onClick={(event) => pickEmoji(event, t().emoji, insert)} />
        <textarea
          ref={input}
          rows={1}
          dir="auto"
          value={typed}
          placeholder={root !== undefined ? t().replyInThread : thread.readable ? t().message : t().encryptedMessage}
          aria-describedby={`composer-kind${root ?? ""}`}
          aria-label={root === undefined ? t().writeTo(titleOf(thread)) : t().replyInThread}
          onInput={(event) => type(event.currentTarget.value)}
          onKeyDown={keys}
          onBlur={stopTyping}
          onPaste={(event) => {
            const { files, types } = event.clipboardData as DataTransfer;
            // Office programs add a picture of the text.
            if (isEdit || files.length === 0 || (types.includes("text/plain") && types.includes("text/html"))) return;
            event.preventDefault();
            choose([...files]);
          }}
        />
        {thread.ttl !== 0 && <span class="ttl quiet" title={t().disappearsAfter(duration(thread.ttl))}><Icon name="timer" size={18} label={t().disappearsAfter(duration(thread.ttl))} /></span>}
        {!isEdit && <IconButton icon="clip" label={t().attach} onClick={(event) => attach(event, tray)} />}
        {isEmpty && !isEdit && "MediaRecorder" in window ? (
          <button
            type="button"
            class="send record"
            aria-label={t().record}
            title={t().record}
            onPointerDown={(event) => event.button === 0 && record(event)}
            onClick={(event) => event.detail === 0 && record(event)}
            // A touch would be a click on what stands there by then, too.
            onTouchEnd={(event) => event.preventDefault()}
            onContextMenu={(event) => event.preventDefault()}
          >
            <Icon name="microphone" size={20} />
          </button>
        ) : (
          <button type="submit" class="send" aria-label={isEdit ? t().save : t().send} title={isEdit ? t().save : t().send} disabled={isEmpty}>
            <Icon name={isEdit ? "check" : "send"} size={20} />
          </button>
        )}
      </div>
    </form>
  );
}
