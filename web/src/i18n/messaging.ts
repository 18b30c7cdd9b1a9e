// The texts of followed threads, forwarding, selection, the gallery and keyboard shortcuts. Loaded on demand.

import { language } from ".";
import { n } from "./brief.en";

const en = {
  noFollowed: "You don’t follow any threads in this chat. You follow a thread when you start it, reply in it or are mentioned in it.",

  forwardTitle: (count: number) => n(count, "Forward message", "Forward # messages"), findChat: "Search chats", noChats: "No matching chats",
  becomesReadable: "You are forwarding from an encrypted chat. The server will be able to read the copy.", chatLimit: (most: number) => `You can forward to up to ${most} chats at once.`,
  forwarding: "Forwarding…", forwarded: (count: number) => n(count, "Forwarded", "Forwarded to # chats"),

  selection: "Selected messages", selected: (count: number) => `${count} selected`, endSelection: "Cancel selection",
  deleteForAll: "Delete for everyone", deleteForAllAsk: (count: number) => n(count, "Delete this message for everyone?", "Delete # messages for everyone?"),

  pictures: "Photos and videos", otherFiles: "Files", noPictures: "No photos or videos in this chat", noFiles: "No files in this chat", loadMore: "Load more",
  openFrom: (kind: string, name: string, when: string) => `${kind} from ${name}, ${when}`,

  switcher: "Go to a chat", control: "Ctrl", shift: "Shift",
  shortcuts: {
    navigation: "Navigation", switcher: "Go to a chat", adjacent: "Previous or next chat", adjacentUnread: "Previous or next unread chat", search: "Search in this chat", unread: "Mark this chat as unread",
    help: "Show this list", close: "Close the thread or cancel the selection",
    writing: "Writing", bold: "Bold", italic: "Italic", struck: "Strikethrough", newLine: "New line", toMessages: "Move to the messages, from an empty field",
    message: "On a message", menu: "Open the menu",
    formatting: "Formatting", text: "text", code: "Code", quote: "Quote", bullets: "Bulleted list", numbers: "Numbered list", mention: "Mention", name: "name",
  },
};

const de: typeof en = {
  noFollowed: "Du folgst in diesem Chat keinem Thread. Du folgst einem Thread, wenn du ihn beginnst, darin antwortest oder erwähnt wirst.",

  forwardTitle: (count) => n(count, "Nachricht weiterleiten", "# Nachrichten weiterleiten"), findChat: "Chats durchsuchen", noChats: "Keine passenden Chats",
  becomesReadable: "Du leitest aus einem verschlüsselten Chat weiter. Der Server kann die Kopie lesen.", chatLimit: (most) => `Du kannst an bis zu ${most} Chats gleichzeitig weiterleiten.`,
  forwarding: "Wird weitergeleitet …", forwarded: (count) => n(count, "Weitergeleitet", "An # Chats weitergeleitet"),

  selection: "Ausgewählte Nachrichten", selected: (count) => `${count} ausgewählt`, endSelection: "Auswahl aufheben",
  deleteForAll: "Für alle löschen", deleteForAllAsk: (count) => n(count, "Diese Nachricht für alle löschen?", "# Nachrichten für alle löschen?"),

  pictures: "Fotos und Videos", otherFiles: "Dateien", noPictures: "Keine Fotos oder Videos in diesem Chat", noFiles: "Keine Dateien in diesem Chat", loadMore: "Mehr laden",
  openFrom: (kind, name, when) => `${kind} von ${name}, ${when}`,

  switcher: "Zu einem Chat wechseln", control: "Strg", shift: "Umschalt",
  shortcuts: {
    navigation: "Navigation", switcher: "Zu einem Chat wechseln", adjacent: "Vorheriger oder nächster Chat", adjacentUnread: "Vorheriger oder nächster ungelesener Chat", search: "In diesem Chat suchen",
    unread: "Diesen Chat als ungelesen markieren", help: "Diese Liste anzeigen", close: "Thread schließen oder Auswahl aufheben",
    writing: "Schreiben", bold: "Fett", italic: "Kursiv", struck: "Durchgestrichen", newLine: "Neue Zeile", toMessages: "Aus dem leeren Feld zu den Nachrichten wechseln",
    message: "Auf einer Nachricht", menu: "Menü öffnen",
    formatting: "Formatierung", text: "Text", code: "Code", quote: "Zitat", bullets: "Aufzählung", numbers: "Nummerierte Liste", mention: "Erwähnung", name: "Name",
  },
};

export function tm(): typeof en {
  return language.value === "de" ? de : en;
}
