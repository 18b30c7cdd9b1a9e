/** What is tested alike in Node and in a browser. Between the steps of a scenario the page is loaded anew. */
import {
  Live,
  Messenger,
  Session,
  type EncryptionError,
  type EncryptionOptions,
  type KeptMessage,
  type LiveState,
  type MessengerError,
  type UploadState,
} from "messenger-sdk";
import { equal, setWeather, until, type Place } from "./place.js";

/** What a step hands to the next one. */
export type Note = Readonly<Record<string, string>>;
export type Step = (place: Place, note: Note) => Promise<Note>;

const PASSWORD = "correct horse battery";
const DONE: Note = {};

function name(of: string): string {
  return `${of}-${Math.random().toString(36).slice(2, 10)}`;
}

/** Messages that a device was told of, by thread, in the order it was. */
function listen(messenger: Messenger): Map<string, KeptMessage[]> {
  const heard = new Map<string, KeptMessage[]>();
  messenger.on("message", (message) => {
    heard.set(message.threadId, [...(heard.get(message.threadId) ?? []), message]);
  });
  messenger.connect();
  return heard;
}

const texts = (messages: readonly KeptMessage[] | undefined): string[] => (messages ?? []).map(({ text }) => text);

/** People who write at once while connections are cut, late, frozen and half-closed. */
const storm: Step = async (place) => {
  const COUNT = 30;
  const ROUNDS_MAX = 5;
  const people = await Promise.all(
    ["ann", "ben", "cleo"].map((who) =>
      Messenger.register({ servers: place.proxied, storage: place.storage(name(who)) }, { username: name(who), password: PASSWORD }),
    ),
  );
  const [ann, ben, cleo] = people as [Messenger, Messenger, Messenger];
  const group = await ann.createGroup("Lunch", [ben.userId, cleo.userId]);
  const pair = await ann.open(ben.userId);
  const heard = people.map(listen);
  const writers = [
    [ann, "ann", group.id],
    [ben, "ben", group.id],
    [cleo, "cleo", group.id],
    [ann, "to ben", pair.id],
    [ben, "to ann", pair.id],
  ] as const;
  const said = writers.map((): string[] => []);
  const send = async ([who, label, thread]: (typeof writers)[number], lines: string[] = []): Promise<void> => {
    for (let count = 0; count < COUNT; count++) {
      const text = `${label} ${String(lines.length)}`;
      lines.push(text);
      await who.thread(thread).queue(text);
      await new Promise((resolve) => setTimeout(resolve, 40));
    }
  };
  // Connections break at random times, so one round may break too few.
  for (let round = 0, spoilt = 0; spoilt < 10; round++) {
    if (round === ROUNDS_MAX) throw new Error(`only ${String(spoilt)} connections were spoilt`);
    const before = await setWeather(place, "storm");
    await Promise.all(writers.map((writer, index) => send(writer, said[index])));
    spoilt += (await setWeather(place, "calm")) - before;
    // A client cannot tell yet that a frozen connection is dead.
    for (const who of people) who.wake();
  }

  const everybody = [
    { thread: group.id, members: heard, said: said.slice(0, 3) },
    { thread: pair.id, members: heard.slice(0, 2), said: said.slice(3) },
  ];
  for (const { thread, members, said } of everybody) {
    for (const member of members) {
      await until("everybody heard everything", () => (member.get(thread)?.length ?? 0) >= said.flat().length);
    }
  }
  await Promise.all(people.map((who) => who.close()));
  for (const { thread, members, said } of everybody) {
    const order = texts(members[0]?.get(thread));
    for (const lines of said) equal(order.filter((text) => lines.includes(text)), lines, "what one said, in order, once");
    for (const member of members) equal(texts(member.get(thread)), order, "the order is everybody's");
  }
  return DONE;
};

/** What is written without a network is sent after a reload, once and in order. */
const TEXTS = ["one", "two", "three", "vier: ü 🙂"];
const writeOffline: Step = async (place) => {
  const storage = name("ann");
  const ann = await Messenger.register(
    { servers: place.proxied, storage: place.storage(storage) },
    { username: name("ann"), password: PASSWORD },
  );
  const ben = await Messenger.register({ servers: place.servers }, { username: name("ben"), password: PASSWORD });
  const thread = await ann.open(ben.userId);
  await setWeather(place, "down");
  ann.connect();
  for (const text of TEXTS) await thread.queue(text);
  await ben.close();
  // In Node nothing else ends it.
  await ann.close();
  return { storage, thread: thread.id };
};
const sendLater: Step = async (place, note) => {
  const { storage = "", thread = "" } = note;
  await setWeather(place, "calm");
  const ann = await Messenger.resume({ servers: place.proxied, storage: place.storage(storage) });
  if (!ann) throw new Error("the sign-in is not there any more");
  equal((await ann.waiting()).map(({ text }) => text), TEXTS, "what waits");
  const sent: string[] = [];
  ann.on("sent", ({ message }) => sent.push(message.text));
  ann.connect();
  await until("all is sent", () => sent.length >= TEXTS.length);
  equal(sent, TEXTS, "what was sent");
  equal(texts(await ann.thread(thread).history(10)), TEXTS, "what is there");
  equal(await ann.waiting(), [], "nothing waits any more");
  await ann.signOut();
  equal(await Messenger.resume({ servers: place.proxied, storage: place.storage(storage) }), undefined, "signed out");
  return DONE;
};

/** A connection that is dead, and was not told so, is noticed when the network comes back. */
const frozen: Step = async (place) => {
  const session = await Session.register(
    { servers: place.proxied, storage: place.storage(name("ann")) },
    { username: name("ann"), password: PASSWORD },
  );
  const states: LiveState["state"][] = [];
  const live = new Live({
    servers: place.proxied,
    tokens: session,
    onFrame: () => undefined,
    onState: ({ state }) => states.push(state),
  });
  await until("connected", () => states.includes("online"));
  await setWeather(place, "frozen");
  await setWeather(place, "calm");
  const isBack = (): boolean => {
    // What was on its way before the network went may pass for an answer once.
    live.wake();
    return states.filter((state) => state === "online").length === 2;
  };
  await until("connected again", isBack, 10_000);
  equal(states, ["connecting", "online", "offline", "connecting", "online"], "the states");
  await live.close();
  return DONE;
};

/** Several who need a fresh token at once get one refresh, which is good once. */
const refresh: Step = async (place) => {
  const storage = place.storage(name("ann"));
  const options = { servers: place.proxied, storage };
  const first = await Session.register(options, { username: name("ann"), password: PASSWORD });
  const second = await Session.resume(options);
  if (!second) throw new Error("there is no session");
  const old = await first.token();
  equal(await second.token(), old, "the token that was kept");
  const fresh = await Promise.all([first.token(old), first.token(old)]);
  equal(new Set(fresh).size, 1, "fresh tokens");
  if (fresh[0] === old) throw new Error("the token is the old one");
  equal(await second.token(old), fresh[0], "what the other one found");
  // As two tabs do, where there are tabs.
  if (typeof navigator === "undefined" || !("locks" in navigator)) return DONE;
  const refreshes = (): number => performance.getEntriesByType("resource").filter(({ name }) => name.endsWith("/refresh")).length;
  const before = refreshes();
  const [one, two] = await Promise.all([first.token(fresh[0]), second.token(fresh[0])]);
  equal(one, two, "what two tabs get");
  await until("it is counted", () => refreshes() > before);
  equal(refreshes() - before, 1, "refreshes of two tabs");
  return DONE;
};

/** The newer of two connections of a device stays. */
const replaced: Step = async (place) => {
  const storage = place.storage(name("ann"));
  const options = { servers: place.servers, storage };
  const first = await Messenger.register(options, { username: name("ann"), password: PASSWORD });
  const ends: string[] = [];
  first.on("state", (state) => {
    if (state.state === "ended") ends.push(state.reason);
  });
  let isOnline = false;
  first.on("state", ({ state }) => (isOnline ||= state === "online"));
  first.connect();
  await until("connected", () => isOnline);
  const second = await Messenger.resume(options);
  second?.connect();
  await until("the older one is told", () => ends.length > 0);
  equal(ends, ["replaced"], "why it ended");
  await second?.signOut();
  return DONE;
};

/** People whose messages are encrypted read them after a reload, too, and see one safety number. */
const talkEncrypted: Step = async (place) => {
  const { servers, encryption } = place;
  const [anns, bens] = [name("ann"), name("ben")];
  const ann = await Messenger.register({ servers, encryption, storage: place.storage(anns) }, { username: anns, password: PASSWORD });
  const ben = await Messenger.register({ servers, encryption, storage: place.storage(bens) }, { username: bens, password: PASSWORD });
  const heard = listen(ben);
  ann.connect();
  const thread = await ann.open(ben.userId);
  await thread.send("only for you");
  await until("it is heard", () => heard.get(thread.id)?.length === 1);
  equal(heard.get(thread.id)?.map(({ kind, text }) => [kind, text]), [["encrypted", "only for you"]], "what is heard");
  // A new device publishes its account key after its other keys, which changes the number.
  const isSigned = async (viewer: Messenger, { userId }: Messenger): Promise<boolean> => (await viewer.encryption?.safetyNumber(userId))?.unsigned === 0;
  await until("both devices are signed", async () => (await isSigned(ann, ben)) && (await isSigned(ben, ann)));
  const seen = await ann.encryption?.safetyNumber(ben.userId);
  equal(seen?.digits?.length, 71, "the length of the safety number");
  equal((await ben.encryption?.safetyNumber(ann.userId))?.digits, seen?.digits, "the safety number");
  await Promise.all([ann.close(), ben.close()]);
  return { anns, bens, thread: thread.id };
};
const readAgain: Step = async (place, { anns, bens, thread = "" }) => {
  if (anns === undefined || bens === undefined) return DONE;
  const { servers, encryption } = place;
  const ann = await Messenger.resume({ servers, encryption, storage: place.storage(anns) });
  const ben = await Messenger.resume({ servers, encryption, storage: place.storage(bens) });
  if (!ann || !ben) throw new Error("a sign-in is not there any more");
  equal(texts(await ben.encryption?.history(thread, 10)), ["only for you"], "what is there");
  const heard = listen(ann);
  ben.connect();
  await ben.thread(thread).send("thank you");
  await until("the answer is heard", () => texts(heard.get(thread)).includes("thank you"));
  equal(texts(await ann.encryption?.history(thread, 10)), ["only for you", "thank you"], "what both said");
  await Promise.all([ann.close(), ben.close()]);
  return DONE;
};

/** A new device gets the messages of another one, which is given a wrong code first; it is closed before they have come. */
const handOver: Step = async (place) => {
  const { servers, encryption } = place;
  const [anns, bens, news] = [name("ann"), name("ben"), name("new")];
  const ann = await Messenger.register({ servers, encryption, storage: place.storage(anns) }, { username: anns, password: PASSWORD });
  const ben = await Messenger.register({ servers, encryption, storage: place.storage(bens) }, { username: bens, password: PASSWORD });
  const heard = listen(ben);
  ann.connect();
  const thread = await ann.open(ben.userId);
  await thread.send("from before");
  await until("it is heard", () => heard.get(thread.id)?.length === 1);

  let isCut = false;
  const call = (options: EncryptionOptions): EncryptionOptions["call"] => (asked) =>
    isCut && asked.path.includes("prefix=message.") ? Promise.reject(new Error("cut")) : options.call(asked);
  const fresh = await Messenger.signIn(
    { servers, encryption: (options) => encryption({ ...options, call: call(options) }), storage: place.storage(news) },
    { username: anns, password: PASSWORD },
  );
  const [old, next] = [ann.encryption, fresh.encryption];
  if (!old || !next) throw new Error("nothing encrypts");
  const codeShown = async (): Promise<string> => {
    await next.askForKey();
    equal(await old.askingDevices(), [fresh.deviceId], "who asks");
    await old.offerKey(fresh.deviceId);
    equal(await old.offered(), { state: "waiting" }, "what the old device sees");
    const request = await next.asked();
    equal([await old.offered(), await old.isShown()], [{ state: "shown" }, true], "what the old device sees then");
    return request.state === "code" ? request.code : "";
  };
  const wrong = (await codeShown()).replace(/\d/g, (digit) => String(9 - Number(digit)));
  equal(await old.giveKey(wrong), false, "whether a wrong code is taken");
  equal(await next.asked(), { state: "refused" }, "what the new device hears of it");
  await next.askForKey();
  await old.offerKey(fresh.deviceId);
  await next.askForKey();
  equal(await old.offered(), { state: "withdrawn" }, "what the old device sees of one that asks anew");
  const code = await codeShown();
  equal(await next.backupState(), { state: "none" }, "the backup before");
  equal(await old.giveKey(code), true, "whether the code is taken");
  equal(await next.asked(), { state: "code", code, answered: true }, "the request before the user confirms it");
  await next.confirmLink(true);
  isCut = true;
  const failure = await next.asked().then(
    () => undefined,
    (error: unknown) => error as EncryptionError,
  );
  equal(failure?.retryable, true, "whether it may go on");
  equal(await next.backupState(), { state: "restoring" }, "the backup meanwhile");
  await Promise.all([ann.close(), ben.close(), fresh.close()]);
  return { anns, news, thread: thread.id };
};
const goOn: Step = async (place, { anns, news, thread = "" }) => {
  if (anns === undefined || news === undefined) return DONE;
  const { servers, encryption } = place;
  const ann = await Messenger.resume({ servers, encryption, storage: place.storage(anns) });
  const fresh = await Messenger.resume({ servers, encryption, storage: place.storage(news) });
  const [old, next] = [ann?.encryption, fresh?.encryption];
  if (!old || !next) throw new Error("a sign-in is not there any more");
  equal(await next.asked(), { state: "restored", messages: 1 }, "what comes without another code");
  equal(texts(await next.history(thread, 10)), ["from before"], "what is there");
  equal([await next.resumeRestore(), await next.backupState()], [null, await old.backupState()], "what is left to do");
  await next.endBackup();
  await next.beginBackup();
  equal(await old.backupState(), { state: "other" }, "what the old device has the key of");
  await Promise.all([ann?.close(), fresh?.close()]);
  return DONE;
};

/** Bytes that are told apart wherever they are. */
function bytesOf(length: number): Uint8Array<ArrayBuffer> {
  return Uint8Array.from({ length }, (_, at) => (at + (at >> 8)) % 251);
}

async function digestOf(data: Blob): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", await data.arrayBuffer())).join();
}

const PHOTO = { name: "Ferien ☀️.jpg", type: "image/jpeg", width: 4000, height: 3000 };

/** A message with files, encrypted and not; a large one comes through though connections break. */
const sendFiles: Step = async (place) => {
  for (const encryption of [undefined, place.encryption]) {
    const [anns, bens] = [name("ann"), name("ben")];
    const more = encryption ? { encryption } : {};
    const ann = await Messenger.register({ servers: place.proxied, storage: place.storage(anns), ...more }, { username: anns, password: PASSWORD });
    const ben = await Messenger.register({ servers: place.proxied, storage: place.storage(bens), ...more }, { username: bens, password: PASSWORD });
    const heard = listen(ben);
    ann.connect();
    const thread = await ann.open(ben.userId);
    const photo = new Blob([bytesOf(100_000)]);
    const small = new Blob([bytesOf(3_000)], { type: "image/webp" });
    const video = new Blob([bytesOf(12_345_678)]);
    let told = 0;
    let broken = 0;
    /** Breaks all connections, once in the midst of each way. */
    const breakAt = async (share: number): Promise<void> => {
      if (share < 0.2 || share > 0.9 || broken > (told === 0 ? 1 : 0)) return;
      broken += 1;
      await setWeather(place, "down");
      await setWeather(place, "calm");
    };
    const onProgress = (sent: number, of: number): void => {
      if (sent < told || sent > of) throw new Error(`after ${String(told)} comes ${String(sent)} of ${String(of)}`);
      told = sent;
      void breakAt(sent / of);
    };
    const files = [{ data: photo, thumbnail: small, waveform: [0, 255], ...PHOTO }, video];
    await thread.send("", { files, onProgress });
    equal(told, photo.size + video.size, "what was told of");
    await until("it is heard", () => heard.get(thread.id)?.length === 1);
    const [message] = heard.get(thread.id) ?? [];
    const [first, second] = message?.files ?? [];
    if (!first?.thumbnail || !second) throw new Error("the files are not there");
    equal([message?.text, first.name, first.type, first.width, first.size, first.waveform], ["", PHOTO.name, PHOTO.type, 4000, photo.size, "AP8="], "what is said of them");
    equal([first.key !== undefined, second.key !== undefined], [encryption !== undefined, encryption !== undefined], "whether they are encrypted");
    told = 0;
    for (const [file, sent] of [[first, photo], [first.thumbnail, small], [second, video]] as const) {
      const got = await ben.files.download(file, { onProgress: (received, of) => void (file === second && breakAt(received / of)) });
      equal([got.size, await digestOf(got)], [sent.size, await digestOf(sent)], "what came");
    }
    equal(broken, 2, "how often connections broke");
    const part = await new Response(await ben.files.stream(second, { from: 70_000, to: 200_001 })).arrayBuffer();
    equal(await digestOf(new Blob([part])), await digestOf(video.slice(70_000, 200_001)), "a part of it");
    await Promise.all([ann.close(), ben.close()]);
  }
  return DONE;
};

/** An upload that ends with its page or process goes on in the next one. */
const LARGE = 9_000_000;
const beginUpload: Step = async (place) => {
  const anns = name("ann");
  const ann = await Messenger.register({ servers: place.servers, storage: place.storage(anns) }, { username: anns, password: PASSWORD });
  let state: UploadState = {};
  const end = new AbortController();
  const upload = ann.files.upload(
    { data: new Blob([bytesOf(LARGE)]) },
    {
      signal: end.signal,
      onState: (next) => void (state = next),
      onProgress: (sent) => {
        if (sent > 0) end.abort();
      },
    },
  );
  const code = await upload.then(
    () => "it ended",
    (error: unknown) => (error as MessengerError).code,
  );
  equal(code, "aborted", "how the upload ended");
  await ann.close();
  return { anns, state: JSON.stringify(state) };
};
const endUpload: Step = async (place, { anns = "", state = "" }) => {
  const ann = await Messenger.resume({ servers: [...place.servers].reverse(), storage: place.storage(anns) });
  if (!ann) throw new Error("the sign-in is not there any more");
  const data = new Blob([bytesOf(LARGE)]);
  const steps: number[] = [];
  const before = JSON.parse(state) as UploadState;
  const file = await ann.files.upload({ data }, { state: before, onProgress: (sent) => steps.push(sent) });
  equal([file.id, (steps[0] ?? 0) > 0], [before.file?.id, true], "whether it went on");
  equal(await digestOf(await ann.files.download(file)), await digestOf(data), "what came");
  const other = await ann.files.upload({ data: new Blob([bytesOf(LARGE + 1)]) }, { state: before });
  equal(other.id === file.id, false, "whether another file is taken for it");
  await ann.close();
  return DONE;
};

export const scenarios: Readonly<Record<string, readonly Step[]>> = {
  "nothing is lost, doubled or out of order while connections break": [storm],
  "what is written offline is sent after a reload": [writeOffline, sendLater],
  "a dead connection is noticed when the network comes back": [frozen],
  "a token is refreshed once": [refresh],
  "encrypted messages are read, also after a reload": [talkEncrypted, readAgain],
  "a new device gets earlier messages, though it is closed meanwhile": [handOver, goOn],
  "files come through though connections break": [sendFiles],
  "an upload goes on after a reload, through another node": [beginUpload, endUpload],
  "the newer connection of a device replaces the older one": [replaced],
};
