// The <messenger-chat> custom element.
//
// Owns: the lifetime of one chat, and the mapping of attributes, properties and DOM events to it.
// Must not know: how messages are stored or rendered.
// Invariant: changes are applied together in a microtask, so moving the element keeps its connection.

import componentStyles from "messenger-react/styles.css?inline";
import { createChat, failureOf, type Chat, type TokenFunction } from "messenger-sdk/chat";
import { h, render } from "preact";
import layoutStyles from "./element.css?inline";
import { encryptionFrom } from "./encryption";
import { connectionProblem, type Problem } from "#react/problems";
import { threadProblem } from "./problems";
import { View, type ViewProps } from "./view";

/** How long a connected element waits for its token function before it reports the mistake. */
const TOKEN_WAIT_MS = 3_000;
const NO_TOKEN: Problem = { code: "no_token", message: "Set the token property of <messenger-chat> to a function that returns a JWT." };
/** The components explain all other problems in the user's language. */
const DISPLAYED = ["no_token", "invalid_server", "origin_not_allowed"];
/** A change of these attributes starts a new chat. */
const CHAT_ATTRIBUTES = ["server", "user", "tenant", "name", "encryption"];
/** These attributes are also string properties. */
const REFLECTED = ["server", "user", "tenant", "name", "thread", "theme"];

// Unlike a <style> element, a constructed stylesheet needs no style-src in the page's policy.
const sheet = new CSSStyleSheet();
sheet.replaceSync(componentStyles + layoutStyles);

/** Pages often have a tag such as `en_US`, which `Intl` rejects. An invalid tag selects the browser's language. */
function localeOf(lang: string | undefined): string | undefined {
  try {
    return Intl.getCanonicalLocales(lang?.replaceAll("_", "-"))[0];
  } catch {
    return undefined;
  }
}

/** Outside the shadow root, the target of a key event is not a field, so typing would trigger the page's shortcuts. */
function containTyping(event: Event): void {
  const isField = (event.target as Element).matches("input, textarea");
  if (isField && !["Escape", "Tab"].includes((event as KeyboardEvent).key)) event.stopPropagation();
}

export class MessengerChat extends HTMLElement {
  static readonly observedAttributes = [...REFLECTED, "encryption", "lang", "dir"];

  static {
    for (const name of REFLECTED) {
      Object.defineProperty(this.prototype, name, {
        get(this: HTMLElement) {
          return this.getAttribute(name);
        },
        set(this: HTMLElement, value: string | null | undefined) {
          if (value === null || value === undefined) this.removeAttribute(name);
          else this.setAttribute(name, value);
        },
      });
    }
  }

  readonly #root = this.attachShadow({ mode: "open" });
  #token: TokenFunction | null | undefined;
  #strings: ViewProps["strings"];
  #chat: Chat | null = null;
  /** A configuration mistake, which is displayed in place of the chat. */
  #problem: Problem | undefined;
  #cleanups: (() => void)[] = [];
  #needsRestart = true;
  #isScheduled = false;
  #insertions = 0;
  #checks = 0;
  #thread: string | undefined;
  #reportedUnread = 0;
  #reportedMessage: string | undefined;

  get token(): TokenFunction | null | undefined {
    return this.#token;
  }

  set token(token: TokenFunction | null | undefined) {
    // Another function may belong to another user, unless the `user` attribute identifies them.
    const isSameUser = typeof token === "function" && this.#attribute("user") && this.#chat?.signedOut.peek() === null;
    this.#needsRestart ||= token !== this.#token && !isSameUser;
    this.#token = token;
    this.#schedule();
  }

  get strings(): ViewProps["strings"] {
    return this.#strings;
  }

  set strings(strings: ViewProps["strings"]) {
    this.#strings = strings;
    this.#schedule();
  }

  get encryption(): boolean {
    return this.hasAttribute("encryption");
  }

  /** Frameworks may pass a bare attribute as the empty string. */
  set encryption(on: boolean | "") {
    this.toggleAttribute("encryption", on === "" || Boolean(on));
  }

  get chat(): Chat | null {
    return this.#chat;
  }

  connectedCallback(): void {
    // A property that was set before the upgrade hides its accessor.
    for (const name of [...REFLECTED, "encryption", "token", "strings"]) {
      if (!Object.hasOwn(this, name)) continue;
      const value: unknown = Reflect.get(this, name);
      Reflect.deleteProperty(this, name);
      Reflect.set(this, name, value);
    }
    this.#root.adoptedStyleSheets = [sheet];
    for (const type of ["keydown", "keypress"]) this.#root.addEventListener(type, containTyping);
    this.#insertions++;
    this.#schedule();
  }

  disconnectedCallback(): void {
    this.#schedule();
  }

  attributeChangedCallback(name: string, before: string | null, after: string | null): void {
    if (before === after) return;
    this.#needsRestart ||= CHAT_ATTRIBUTES.includes(name);
    this.#schedule();
  }

  get #servers(): string[] {
    return this.getAttribute("server")?.match(/[^\s,]+/g) ?? [new URL(import.meta.url).origin];
  }

  #attribute(name: string): string | undefined {
    return this.getAttribute(name) || undefined;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#update();
    });
  }

  #update(): void {
    const previous = this.#thread;
    this.#thread = this.#attribute("thread");
    if (this.#needsRestart || !this.isConnected) {
      this.#stop();
      this.#needsRestart = !this.isConnected;
      if (this.isConnected) this.#start();
    } else if (this.#chat && previous !== this.#thread) {
      void this.#check(this.#chat);
    }
    this.#render();
    this.#reportUnread();
  }

  #stop(): void {
    render(null, this.#root);
    for (const cleanup of this.#cleanups.splice(0)) cleanup();
    this.#checks++;
    this.#chat = null;
    this.#problem = this.#reportedMessage = undefined;
  }

  #start(): void {
    const token = this.#token;
    if (token === null) return;
    if (typeof token !== "function") {
      const timer = setTimeout(() => this.#setProblem(NO_TOKEN), token === undefined ? TOKEN_WAIT_MS : 0);
      this.#cleanups.push(() => clearTimeout(timer));
      return;
    }
    const latest: TokenFunction = (request) => (this.#token ?? token)(request);
    const server = this.#servers;
    const encryption = this.encryption ? () => Promise.resolve(encryptionFrom(server)) : undefined;
    try {
      this.#chat = createChat({
        server,
        token: latest,
        encryption,
        user: this.#attribute("user"),
        tenant: this.#attribute("tenant"),
        name: this.#attribute("name"),
      });
    } catch (error) {
      return this.#setProblem({ code: "invalid_server", message: failureOf(error).message });
    }
    const chat = this.#chat;
    this.#cleanups.push(
      chat.retain(),
      chat.ready.subscribe((ready) => ready && this.#emit("messenger-ready", { chat })),
      chat.threads.subscribe(() => this.#reportUnread()),
      chat.connection.subscribe(() => void this.#check(chat)),
      chat.failure.subscribe((failure) => failure && this.#report(failure.error)),
      chat.signedOut.subscribe((message) => message && this.#report({ code: "signed_out", message })),
    );
  }

  async #check(chat: Chat): Promise<void> {
    const connection = chat.connection.peek();
    if (connection === "connecting") return;
    const check = ++this.#checks;
    let problem: Problem | undefined;
    if (connection !== "online") problem = await connectionProblem(this.#servers);
    else if (this.#thread) problem = await threadProblem(chat, this.#thread, this.encryption);
    if (check !== this.#checks) return;
    this.#setProblem(problem);
  }

  #setProblem(problem: Problem | undefined): void {
    this.#problem = problem && DISPLAYED.includes(problem.code) ? problem : undefined;
    this.#schedule();
    if (problem) this.#report(problem);
    else this.#reportedMessage = undefined;
  }

  #report({ code, message }: Problem): void {
    // Every retry fails with the same message.
    if (message === this.#reportedMessage) return;
    this.#reportedMessage = message;
    console.error(`<messenger-chat> ${code}: ${message}`);
    this.#emit("messenger-error", { code, message });
  }

  #reportUnread(): void {
    const count = (this.#thread ? this.#chat?.threads.peek().get(this.#thread)?.unread : this.#chat?.unreadTotal.peek()) ?? 0;
    if (count === this.#reportedUnread) return;
    this.#reportedUnread = count;
    this.#emit("messenger-unread", { count });
  }

  #emit(type: string, detail: object): void {
    this.dispatchEvent(new CustomEvent(type, { detail, bubbles: true, composed: true }));
  }

  #render(): void {
    const chat = this.#chat;
    if (this.#problem) return render(h("p", { class: "element-problem", part: "error", role: "alert" }, this.#problem.message), this.#root);
    const inherited = (name: string): string | undefined => this.closest(`[${name}]`)?.getAttribute(name) || undefined;
    const appearance = {
      theme: (["light", "dark", "system"] as const).find((theme) => theme === this.#attribute("theme")),
      dir: (["ltr", "rtl"] as const).find((dir) => dir === inherited("dir")),
      locale: localeOf(inherited("lang")),
      strings: this.#strings,
    };
    render(chat && h(View, { ...appearance, chat, thread: this.#thread, insertions: this.#insertions }), this.#root);
  }
}
