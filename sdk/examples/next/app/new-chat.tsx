import { useChat } from "messenger-react";
import { useActionState, useRef } from "react";
import type { User } from "../lib/users";

export function NewChat({ contacts, onCreated }: { contacts: readonly User[]; onCreated: (thread: string) => void }) {
  const chat = useChat();
  const dialog = useRef<HTMLDialogElement>(null);
  const [error, create, isPending] = useActionState(async (_previous: string, form: FormData) => {
    const user = String(form.get("user"));
    const title = String(form.get("title")).trim();
    const readable = form.get("privacy") === "readable";
    try {
      const { thread } = title
        ? await chat.call("group", { key: crypto.randomUUID(), title, members: [user], readable, signed: true })
        : await chat.call("direct", { user, readable });
      dialog.current?.close();
      onCreated(thread);
      return "";
    } catch (cause) {
      return `The chat was not created: ${(cause as Error).message}`;
    }
  }, "");

  return (
    <>
      <button className="button primary" onClick={() => dialog.current?.showModal()}>
        New chat
      </button>
      <dialog ref={dialog} className="card" aria-label="New chat">
        <form className="form" action={create}>
          <h2>New chat</h2>
          <label>
            With{" "}
            <select name="user">
              {contacts.map(({ id, name }) => (
                <option key={id} value={id}>
                  {name}
                </option>
              ))}
            </select>
          </label>
          <label>
            Topic (optional) <input name="title" maxLength={100} />
          </label>
          <label>
            Privacy{" "}
            <select name="privacy">
              <option value="encrypted">End-to-end encrypted</option>
              <option value="readable">Readable by the server</option>
            </select>
          </label>
          {error && <p role="alert">{error}</p>}
          <button className="button primary" disabled={isPending}>
            Start
          </button>
          <button className="button" type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
        </form>
      </dialog>
    </>
  );
}
