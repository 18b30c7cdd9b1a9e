// Strings for channels, invite links, group management and retention, in each language. They are loaded with the dialogs.

import { language } from ".";
import { n as nDe } from "./brief.de";
import { n } from "./brief.en";

const en = {
  showMore: "Show more", saved: "Saved", noLimit: "No limit", notNow: "Not now", group: "Group", channel: "Channel", unnamedGroup: "Unnamed group",

  // Members
  makeAdmin: "Make admin", dismissAdmin: "Dismiss as admin", stepDown: "Step down", stepDownAsk: "Step down as admin?", stepDownHint: "You’ll remain a member. Only another admin can make you an admin again.",
  removeAsk: (name: string) => `Remove ${name} from the channel?`, removePublicHint: "They can join again, because the channel is public. To prevent that, ban them.",
  ban: "Ban", banAsk: (name: string) => `Ban ${name}?`, banHint: "They will be removed, and can’t join or be added again until an admin unbans them.",
  bans: "Banned people", bansHint: "Banned people can’t join or be added.", noBans: "No one is banned.", unban: "Unban", cannotAddBanned: "One of these people is banned. An admin must unban them first.",
  manageGroup: "Manage group", manageChannel: "Manage channel", permissions: "Permissions", permissionsHint: "Choose what all members can do. Admins can always do everything.",
  actions: { post: "Send messages", add_members: "Add people and create invite links", pin: "Pin messages", edit_details: "Change the name, description and picture", mention_all: "Notify everyone with @all" },

  // Invite links
  inviteLinks: "Invite links", inviteLink: "Invite link", linksHint: "Anyone who has an account on this server can use a link to join.", linksEncryptedHint: "They can read the messages that are sent after they join.",
  expiresAfter: "Expires after", never: "Never", useLimit: "Use limit", uses: (count: number) => n(count, "1 use", "# uses"),
  approval: "Require approval", approvalHint: "An admin must approve each person.", createLink: "Create link", tooManyLinks: "No more links can be created. Revoke one first.",
  copyLink: "Copy link", linkAsCode: "The invite link as a QR code", linkOnce: "Copy this link now. It won’t be shown again.",
  existingLinks: "Existing links", noLinks: "There are no invite links.", linkBy: (name: string, at: string) => `Created by ${name}, ${at}`,
  neverExpires: "Never expires", expiresAt: (at: string) => `Expires ${at}`, expired: "Expired", needsApproval: "Requires approval",
  used: (count: number, most: number | null) => (most === null ? n(count, "1 use", "# uses") : `${count} of ${n(most, "1 use", "# uses")}`),
  revokeAsk: "Revoke this link?", revokeHint: "The link will stop working, and its pending join requests will be discarded. People who have already joined remain members.",
  invitation: "Invitation", invitedBy: (name: string) => `${name} invited you.`, joiningAs: (name: string) => `You’re signed in as ${name}.`,
  joinGroup: "Join group", joinChannel: "Join channel", askToJoin: "Ask to join", approvalFirst: "An admin must approve your request.",
  requestSent: "Your request was sent. The chat will appear in your list when an admin approves it.", withdraw: "Withdraw request",
  joinRequests: "Join requests", noRequests: "No one is waiting to join.", approve: "Approve", decline: "Decline", waiting: (count: number) => n(count, "1 person wants to join", "# people want to join"),

  // Channels
  newChannel: "New channel", createChannel: "Create channel", channelName: "Channel name", optionalDescription: "Description (optional)", visibility: "Visibility",
  visibilities: { public: "Public channel", private: "Private channel" },
  visibilityHints: { public: "Anyone on this server can find, read and join it.", private: "Only people who are added or invited can see it." },
  channelsReadable: "Channels aren’t end-to-end encrypted: the server and its administrators can read them. New members see all earlier messages.",
  findChannels: "Search channels", noChannels: "There are no public channels yet.", showArchived: "Show archived", joined: "Joined", archived: "Archived", archivedHint: "This channel is archived and read-only.",
  latestMessages: "Latest messages", filesAfterJoining: (count: number) => n(count, "1 file. Join to open it.", "# files. Join to open them."),
  leave: "Leave channel", leaveAsk: "Leave this channel?", leaveHints: { public: "You can join again at any time.", private: "You’ll need an invitation to join again." },
  makePrivate: "Make private", makePrivateAsk: "Make this channel private?", makePrivateHint: "Members will stay. Other people will no longer be able to find, read or join it.",
  makePublic: "Make public", makePublicAsk: "Make this channel public?", makePublicHint: "Anyone on this server will be able to join it and read all of its messages, including earlier ones.",
  archive: "Archive for everyone", archiveAsk: "Archive this channel for everyone?", archiveHint: "Members can still read it, but no one can post or join. An admin can reopen it.", reopen: "Reopen channel",

  // Retention
  retention: "Message retention", maxAge: "Maximum age in this chat", years: (count: number) => n(count, "1 year", "# years"),
  keptForever: "Messages and files in this chat have no maximum age.", keptFor: (age: string) => `Messages and files in this chat are erased for everyone after ${age}, unless a server admin exempts the chat.`,
  serverLimit: (age: string) => `This server keeps messages for up to ${age}. A chat can only have a shorter limit.`,
  erase: "Erase older messages", eraseAsk: (age: string) => `Erase messages older than ${age}?`, eraseHint: "This also applies to the existing messages and files in this chat, for all members. It can’t be undone.",
  serverRetention: "Retention on this server", serverAge: "Maximum age on this server", serverAgeHint: "Messages and files are erased when they reach this age. A chat can have a shorter limit, and a legal hold exempts it from both.",
  eraseServerHint: "This also applies to the existing messages and files in every chat without a legal hold. It can’t be undone.",
  legalHold: "Legal hold", legalHolds: "Legal holds", holdHint: "A hold exempts this chat from every maximum age, and preserves messages that are edited or deleted. Only server admins can see the hold and those messages.", holdReason: "Reason (optional)", placeHold: "Place hold",
  held: "This chat is on legal hold", holdBy: (name: string, at: string) => `Placed by ${name}, ${at}`, noHolds: "No chat is on legal hold. Place one in a chat’s details, under Message retention.",
  release: "Release hold", releaseAsk: "Release this legal hold?", releaseHint: "The preserved messages will be erased, as will messages and files that are older than the maximum age. This can’t be undone.",
  preserved: "Preserved messages", preservedHint: "Messages that were edited, deleted or disappeared during the hold. Your access is recorded in the audit log.", nothingPreserved: "No message has been edited or deleted during this hold.",
  preservedEncrypted: "End-to-end encrypted. The server can’t read this message.", editReason: (reason: string) => `Reason for the edit: ${reason}`, versionAt: (version: number, at: string) => `${version === 0 ? "Original" : `Edit ${version}`}, ${at}`,
  removals: { edit: "Replaced by an edit", sender: "Deleted by the sender or with their account", moderator: "Deleted by an admin or moderator", expired: "Disappeared" } as Record<string, string>,

  /** These replace the general sentences, by error code. */
  errors: {
    invalid_invitation: "This invite link is invalid, has expired or was revoked. Ask for a new one.", thread_full: "This chat has reached its member limit.",
    quota_exceeded: "This chat has reached its limit for join requests or bans. An admin must remove some first.",
  } as Record<string, string>,
};

const de: typeof en = {
  showMore: "Mehr anzeigen", saved: "Gespeichert", noLimit: "Unbegrenzt", notNow: "Nicht jetzt", group: "Gruppe", channel: "Kanal", unnamedGroup: "Gruppe ohne Namen",

  makeAdmin: "Zum Admin machen", dismissAdmin: "Admin-Rechte entziehen", stepDown: "Admin-Rechte abgeben", stepDownAsk: "Admin-Rechte abgeben?", stepDownHint: "Du bleibst Mitglied. Nur ein anderer Admin kann dich wieder zum Admin machen.",
  removeAsk: (name) => `${name} aus dem Kanal entfernen?`, removePublicHint: "Die Person kann wieder beitreten, weil der Kanal öffentlich ist. Sperre sie, um das zu verhindern.",
  ban: "Sperren", banAsk: (name) => `${name} sperren?`, banHint: "Die Person wird entfernt und kann weder beitreten noch hinzugefügt werden, bis ein Admin sie entsperrt.",
  bans: "Gesperrte Personen", bansHint: "Gesperrte Personen können weder beitreten noch hinzugefügt werden.", noBans: "Niemand ist gesperrt.", unban: "Entsperren", cannotAddBanned: "Eine dieser Personen ist gesperrt. Ein Admin muss sie zuerst entsperren.",
  manageGroup: "Gruppe verwalten", manageChannel: "Kanal verwalten", permissions: "Berechtigungen", permissionsHint: "Wähle, was alle Mitglieder dürfen. Admins dürfen immer alles.",
  actions: { post: "Nachrichten senden", add_members: "Personen hinzufügen und Einladungslinks erstellen", pin: "Nachrichten anheften", edit_details: "Name, Beschreibung und Bild ändern", mention_all: "Alle mit @all benachrichtigen" },

  inviteLinks: "Einladungslinks", inviteLink: "Einladungslink", linksHint: "Mit einem Link können alle beitreten, die ein Konto auf diesem Server haben.", linksEncryptedHint: "Sie können die Nachrichten lesen, die nach ihrem Beitritt gesendet werden.",
  expiresAfter: "Läuft ab nach", never: "Nie", useLimit: "Nutzungslimit", uses: (count) => nDe(count, "1 Nutzung", "# Nutzungen"),
  approval: "Bestätigung verlangen", approvalHint: "Ein Admin muss jede Person bestätigen.", createLink: "Link erstellen", tooManyLinks: "Es können keine weiteren Links erstellt werden. Widerrufe zuerst einen.",
  copyLink: "Link kopieren", linkAsCode: "Der Einladungslink als QR-Code", linkOnce: "Kopiere diesen Link jetzt. Er wird nicht noch einmal angezeigt.",
  existingLinks: "Vorhandene Links", noLinks: "Es gibt keine Einladungslinks.", linkBy: (name, at) => `Erstellt von ${name}, ${at}`,
  neverExpires: "Läuft nie ab", expiresAt: (at) => `Gültig bis ${at}`, expired: "Abgelaufen", needsApproval: "Mit Bestätigung",
  used: (count, most) => (most === null ? nDe(count, "1 Nutzung", "# Nutzungen") : `${count} von ${nDe(most, "1 Nutzung", "# Nutzungen")}`),
  revokeAsk: "Diesen Link widerrufen?", revokeHint: "Der Link funktioniert dann nicht mehr, und seine offenen Anfragen werden verworfen. Wer schon beigetreten ist, bleibt Mitglied.",
  invitation: "Einladung", invitedBy: (name) => `${name} hat dich eingeladen.`, joiningAs: (name) => `Du bist als ${name} angemeldet.`,
  joinGroup: "Gruppe beitreten", joinChannel: "Kanal beitreten", askToJoin: "Beitritt anfragen", approvalFirst: "Ein Admin muss deine Anfrage bestätigen.",
  requestSent: "Deine Anfrage wurde gesendet. Der Chat erscheint in deiner Liste, sobald ein Admin sie bestätigt.", withdraw: "Anfrage zurückziehen",
  joinRequests: "Beitrittsanfragen", noRequests: "Niemand wartet auf den Beitritt.", approve: "Bestätigen", decline: "Ablehnen", waiting: (count) => nDe(count, "1 Person möchte beitreten", "# Personen möchten beitreten"),

  newChannel: "Neuer Kanal", createChannel: "Kanal erstellen", channelName: "Name des Kanals", optionalDescription: "Beschreibung (optional)", visibility: "Sichtbarkeit",
  visibilities: { public: "Öffentlicher Kanal", private: "Privater Kanal" },
  visibilityHints: { public: "Alle auf diesem Server können ihn finden, lesen und ihm beitreten.", private: "Nur hinzugefügte oder eingeladene Personen können ihn sehen." },
  channelsReadable: "Kanäle sind nicht Ende-zu-Ende-verschlüsselt: Der Server und seine Betreiber können sie lesen. Neue Mitglieder sehen alle früheren Nachrichten.",
  findChannels: "Kanäle suchen", noChannels: "Es gibt noch keine öffentlichen Kanäle.", showArchived: "Archivierte anzeigen", joined: "Beigetreten", archived: "Archiviert", archivedHint: "Dieser Kanal ist archiviert und kann nur gelesen werden.",
  latestMessages: "Neueste Nachrichten", filesAfterJoining: (count) => nDe(count, "1 Datei. Tritt bei, um sie zu öffnen.", "# Dateien. Tritt bei, um sie zu öffnen."),
  leave: "Kanal verlassen", leaveAsk: "Diesen Kanal verlassen?", leaveHints: { public: "Du kannst jederzeit wieder beitreten.", private: "Um wieder beizutreten, brauchst du eine Einladung." },
  makePrivate: "Privat machen", makePrivateAsk: "Diesen Kanal privat machen?", makePrivateHint: "Die Mitglieder bleiben. Andere können den Kanal nicht mehr finden, lesen oder ihm beitreten.",
  makePublic: "Öffentlich machen", makePublicAsk: "Diesen Kanal öffentlich machen?", makePublicHint: "Alle auf diesem Server können dann beitreten und alle Nachrichten lesen, auch die früheren.",
  archive: "Für alle archivieren", archiveAsk: "Diesen Kanal für alle archivieren?", archiveHint: "Mitglieder können ihn weiter lesen, aber niemand kann schreiben oder beitreten. Ein Admin kann ihn wieder öffnen.", reopen: "Kanal wieder öffnen",

  retention: "Aufbewahrung", maxAge: "Höchstalter in diesem Chat", years: (count) => nDe(count, "1 Jahr", "# Jahre"),
  keptForever: "Nachrichten und Dateien in diesem Chat haben kein Höchstalter.", keptFor: (age) => `Nachrichten und Dateien in diesem Chat werden ${age} aufbewahrt und dann für alle gelöscht, sofern kein Server-Admin den Chat davon ausnimmt.`,
  serverLimit: (age) => `Dieser Server bewahrt Nachrichten höchstens ${age} auf. Ein Chat kann nur eine kürzere Frist haben.`,
  erase: "Ältere Nachrichten löschen", eraseAsk: (age) => `Nachrichten löschen, die älter als ${age} sind?`, eraseHint: "Das gilt auch für die vorhandenen Nachrichten und Dateien in diesem Chat, bei allen Mitgliedern. Es lässt sich nicht rückgängig machen.",
  serverRetention: "Aufbewahrung auf diesem Server", serverAge: "Höchstalter auf diesem Server", serverAgeHint: "Nachrichten und Dateien werden gelöscht, wenn sie dieses Alter erreichen. Ein Chat kann eine kürzere Frist haben. Eine Löschsperre nimmt ihn von beiden aus.",
  eraseServerHint: "Das gilt auch für die vorhandenen Nachrichten und Dateien in jedem Chat ohne Löschsperre. Es lässt sich nicht rückgängig machen.",
  legalHold: "Löschsperre", legalHolds: "Löschsperren", holdHint: "Eine Löschsperre nimmt diesen Chat von jedem Höchstalter aus und bewahrt bearbeitete und gelöschte Nachrichten auf. Nur Server-Admins sehen die Sperre und diese Nachrichten.", holdReason: "Grund (optional)", placeHold: "Sperre setzen",
  held: "Für diesen Chat gilt eine Löschsperre", holdBy: (name, at) => `Gesetzt von ${name}, ${at}`, noHolds: "Für keinen Chat gilt eine Löschsperre. Du setzt sie in den Details eines Chats unter „Aufbewahrung“.",
  release: "Sperre aufheben", releaseAsk: "Diese Löschsperre aufheben?", releaseHint: "Die aufbewahrten Nachrichten werden dann gelöscht, ebenso Nachrichten und Dateien, die das Höchstalter überschritten haben. Das lässt sich nicht rückgängig machen.",
  preserved: "Aufbewahrte Nachrichten", preservedHint: "Nachrichten, die während der Sperre bearbeitet oder gelöscht wurden oder verschwunden sind. Dein Zugriff wird im Audit-Log festgehalten.", nothingPreserved: "Während dieser Sperre wurde keine Nachricht bearbeitet oder gelöscht.",
  preservedEncrypted: "Ende-zu-Ende-verschlüsselt. Der Server kann diese Nachricht nicht lesen.", editReason: (reason) => `Grund der Bearbeitung: ${reason}`, versionAt: (version, at) => `${version === 0 ? "Original" : `Bearbeitung ${version}`}, ${at}`,
  removals: { edit: "Durch eine Bearbeitung ersetzt", sender: "Vom Absender oder mit dessen Konto gelöscht", moderator: "Von einem Admin oder Moderator gelöscht", expired: "Verschwunden" },

  errors: {
    invalid_invitation: "Dieser Einladungslink ist ungültig, abgelaufen oder wurde widerrufen. Bitte um einen neuen.", thread_full: "Dieser Chat hat die Höchstzahl an Mitgliedern erreicht.",
    quota_exceeded: "Dieser Chat hat die Höchstzahl an Beitrittsanfragen oder Sperren erreicht. Ein Admin muss zuerst einige entfernen.",
  },
};

const LANGUAGES: Record<string, typeof en> = { en, de };

export function tt(): typeof en {
  return LANGUAGES[language.value] ?? en;
}

/** A date with its time, which can be in the future. */
export function dateTime(at: number): string {
  const tag = navigator.languages.find((tag) => tag.startsWith(language.value)) ?? language.value;
  return new Date(at).toLocaleString(tag, { dateStyle: "medium", timeStyle: "short" });
}
