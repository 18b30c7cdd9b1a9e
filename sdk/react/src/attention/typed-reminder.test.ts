import { afterEach, expect, test, vi } from "vitest";
import { AHEAD_MAX, toField } from "./times.js";
import { readReminder } from "./typed-reminder.js";

const monday = (): number => new Date("2026-03-02T10:00").getTime();
afterEach(() => void vi.unstubAllEnvs());

test.each([
  ["en", "me in 20 minutes to call Ben", "call Ben", "03-02T10:20"],
  ["en", "me to call Ben in an hour.", "call Ben", "03-02T11:00"],
  ["en", "in 1h30m", "", "03-02T11:30"],
  ["en", "Tomorrow, pay", "pay", "03-03T09:00"],
  ["en", "me tomorrow to pay at 3", "pay", "03-03T15:00"],
  ["en", "pay at 9:30", "pay", "03-03T09:30"],
  ["en", "pay at 12am on Friday", "pay", "03-06T00:00"],
  ["en", "meet Ann next Monday 4pm", "meet Ann", "03-09T16:00"],
  ["en", "2026-04-01 at noon taxes", "taxes", "04-01T12:00"],
  ["en", "pay next week", "pay", "03-09T09:00"],
  ["en", "pay in 2 days", "pay", "03-04T10:00"],
  ["en", "me to call on March 3 at 4pm", "call", "03-03T16:00"],
  ["en", "call on the 5th of January", "call", "01-05T09:00"],
  ["en", "call the day after tomorrow at 03:00", "call", "03-04T03:00"],
  ["en", "call tomorrow morning", "call", "03-03T09:00"],
  ["en", "call tonight at 8", "call", "03-02T20:00"],
  ["en", "tomorrow at 4pm get milk", "get milk", "03-03T16:00"],
  ["en", 'read "Friday" https://a.example/2026-05-01 at 4pm', 'read "Friday" https://a.example/2026-05-01', "03-02T16:00"],
  ["en-GB", "call 13/4 at 4pm", "call", "04-13T16:00"],
  ["de", "me to call tomorrow at 4pm", "call", "03-03T16:00"],
  ["de-AT", "mich am 3. April um 16 Uhr an die Miete", "die Miete", "04-03T16:00"],
  ["de", "Miete in 20 Minuten", "Miete", "03-02T10:20"],
  ["de", "Miete morgen um 9:30", "Miete", "03-03T09:30"],
  ["es", "llamar el 3 de abril a las 4 de la tarde", "llamar", "04-03T16:00"],
  ["es", "llamar pasado mañana a las 9:30", "llamar", "03-04T09:30"],
  ["es", "llamar en 20 minutos", "llamar", "03-02T10:20"],
  ["fr", "appeler le 3 avril à 16h", "appeler", "04-03T16:00"],
  ["fr", "appeler après-demain à 9h30", "appeler", "03-04T09:30"],
  ["fr", "appeler dans 20 minutes", "appeler", "03-02T10:20"],
  ["pt", "ligar em 3 de abril às 16h", "ligar", "04-03T16:00"],
  ["pt", "ligar amanhã às 9:30", "ligar", "03-03T09:30"],
  ["pt", "ligar em 20 minutos", "ligar", "03-02T10:20"],
  ["ja", "4月3日の午後4時に電話", "電話", "04-03T16:00"],
  ["ja", "１時間２０分後に電話", "電話", "03-02T11:20"],
  ["ja", "電話 明日9:30", "電話", "03-03T09:30"],
  ["ar", "اتصل غدًا الساعة 9:30", "اتصل", "03-03T09:30"],
  ["ar", "اتصل بعد 20 دقيقة", "اتصل", "03-02T10:20"],
])("in %s, %j has a note and a time", async (locale, typed, note, time) => {
  const read = await readReminder(typed, monday(), locale);
  expect([read.note, toField(read.at ?? 0)]).toEqual([note, `${time < "03" ? 2027 : 2026}-${time}`]);
});

test.each(["", "pay at 25", "pay today at 8am", "pay 2026-04-31", "pay in 99 weeks"])("%j has no time", async (typed) => {
  expect(await readReminder(typed, monday(), "en")).toEqual({ note: typed, at: null });
});

test.each([
  ["America/New_York", "March 9 at 4pm", "03-09T20:00"],
  ["America/New_York", "March 8 at 2:30am", "03-08T07:30"],
  ["America/New_York", "in 168 hours", "03-09T15:00"],
  ["Asia/Tokyo", "tomorrow", "03-03T00:00"],
  ["Asia/Tokyo", "at 16:00 UTC", "03-02T16:00"],
  ["Asia/Tokyo", "at 6pm PT", "03-02T02:00"],
])("in %s, %j is %s UTC", async (zone, typed, time) => {
  vi.stubEnv("TZ", zone);
  expect(await readReminder(typed, monday(), "en")).toMatchObject({ at: Date.parse(`2026-${time}Z`) });
});

test("a time is always one that the server accepts, and a note is never cut in the middle", async () => {
  const pieces = ["pay", "at", "4pm", "3", "March", "Friday", "in", "2 days", "get", "UTC", "ago", "morgen", "20分後", "`", ","];
  let seed = 11;
  const next = (n: number): number => (seed = (seed * 48271) % 2147483647) % n;
  for (let round = 0; round < 300; round++) {
    const typed = Array.from({ length: next(6) }, () => pieces[next(pieces.length)]).join(" ");
    const { note, at } = await readReminder(typed, monday(), ["en", "de", "ja"][next(3)]!);
    expect(at === null || (at > monday() && at <= monday() + AHEAD_MAX), typed).toBe(true);
    expect(at !== null ? typed.includes(note) : typed === note, typed).toBe(true);
  }
});
