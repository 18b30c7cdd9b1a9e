// Strings of the administration pages, in each language. They are loaded with those pages.

import { language } from ".";
import { n as nDe } from "./brief.de";
import { n } from "./brief.en";

const en = {
  title: "Administration", notAllowed: "Only admins and moderators can open this page.", copy: "Copy", you: "You",
  sections: { users: "Users", invites: "Invitations", reports: "Reports", channels: "Channels", keys: "API keys", emoji: "Emoji", storage: "Storage" },
  roles: { user: "Member", moderator: "Moderator", admin: "Admin" },

  findUser: "Search by name or email address", show: "Show", filters: { all: "All", admin: "Admins", moderator: "Moderators", suspended: "Suspended" }, noUsers: "No accounts were found.",
  suspended: "Suspended", bot: "Bot", role: "Role", email: "Email address", unverified: "not verified", created: "Created", userId: "User ID", files: "Files", signIn: "Sign-in",
  methods: { password: "Password", provider: "Identity provider", two_factor: "Two-factor" }, none: "None",
  ownAccount: "Only another admin can change your role or reset your account.", demoteFirst: "To suspend or delete an admin, change their role first.",
  makeAdmin: "Make admin", makeAdminAsk: (name: string) => `Make ${name} an admin?`, makeAdminHint: "Admins can manage and delete every account, including yours.", roleSaved: "The role was changed.",
  suspend: "Suspend", unsuspend: "Lift suspension", suspendAsk: (name: string) => `Suspend ${name}?`, suspendHint: "They are disconnected immediately and can’t sign in until the suspension is lifted. Their messages remain.",
  resetPassword: "Reset password", resetLink: "Password reset link", resetHint: "Give this link only to the account’s owner. It can be used once within an hour, and then signs out all their devices.",
  resetTwoFactor: "Reset two-factor sign-in", reset: "Reset", twoFactorAsk: (name: string) => `Reset two-factor sign-in for ${name}?`,
  twoFactorHint: "Verify their identity first. Their passkeys, authenticator apps and recovery codes are removed, and they are signed out.",
  deleteAccount: "Delete account", deleteAsk: (name: string) => `Delete ${name}?`, deleteHint: "They are signed out and removed from all chats. This can’t be undone.", eraseMessages: "Also delete their messages", deleted: "The account was deleted.",

  byLink: "By link", byMail: "By email", method: "How to invite", expiresAfter: "Expires after", useLimit: "Use limit", people: (count: number) => n(count, "1 person", "# people"),
  linkHint: "Anyone who has the link can create an account, even if registration is closed.", mailHint: "The email contains a link for one account.", noMail: "This server isn’t configured to send email.",
  createLink: "Create link", sendMail: "Send invitation", mailQueued: (address: string) => `The invitation is being sent to ${address}.`, link: "Invitation link", shownOnce: "Copy it now. It won’t be shown again.",
  existingInvites: "Existing invitations", noInvites: "There are no invitations.", aLink: "Link", used: (uses: number, most: number) => `${uses} of ${most} used`, inactive: "Inactive",
  expires: (at: string) => `Expires ${at}`, by: (name: string, at: string) => `${name}, ${at}`, revoke: "Revoke", revokeInviteAsk: "Revoke this invitation?", revokeInviteHint: "The link will stop working. Accounts that were created with it remain.",

  open: "Open", resolved: "Resolved", noOpenReports: "There are no open reports.", noResolvedReports: "There are no resolved reports.", reportsHint: "A report contains the reporter’s note, but not the content of a message. Reports are kept for 90 days.",
  ofMessage: (name: string) => `Message from ${name}`, ofThread: (name: string) => `Chat created by ${name}`, reportedBy: (name: string, at: string) => `Reported by ${name}, ${at}`, resolvedBy: (name: string, at: string) => `Resolved by ${name}, ${at}`,
  resolve: "Mark as resolved", reopen: "Reopen", viewAccount: "View account", deleteMessage: "Delete message", deleteMessageAsk: "Delete this message?", deleteMessageHint: "It is deleted for everyone, and the report is marked as resolved.",

  channelName: "Channel name", isPrivate: "Only invited people can join", isDefault: "New accounts join it", createChannel: "Create channel", allChannels: "All channels", findChannel: "Search channels", noChannels: "No channels were found.",
  members: (count: number) => n(count, "1 member", "# members"), private: "Private", default: "Default", archived: "Archived", manage: "Manage", openChannel: "Open channel", joinAsAdmin: "Join as channel admin",
  joinAsk: (name: string) => `Join ${name}?`, joinHint: "You become an admin of the channel and can read its history. Its members see that you joined.", join: "Join", joinForAge: "Join the channel to see and change its maximum age.",
  addDefault: "Add new accounts automatically", removeDefault: "Stop adding new accounts", makePrivate: "Make private", makePublic: "Make public", archive: "Archive", unarchive: "Unarchive",
  publicAsk: (name: string) => `Make ${name} public?`, publicHint: "Everyone on this server will be able to join and read its whole history.",

  keysHint: "Programs use an API key to read and send messages as its owner. Keys can’t use these administration pages. A key that you create stops working when you change your password, lose the admin role, or sign this device out from another one.", keyName: "Purpose", owner: "Owner", ownerBot: "A bot", ownerMe: "My account",
  botName: "Bot’s username", botHint: "The bot is created if it doesn’t exist.", permissions: "Permissions", scopes: { "chat.read": "Read messages", "chat.write": "Send messages", webhooks: "Manage webhooks" } as Record<string, string>,
  never: "Never", createKey: "Create key", key: "API key", existingKeys: "Existing keys", noKeys: "There are no API keys.", unnamedKey: "Unnamed key", lastUsed: (at: string) => `Last used ${at}`, neverUsed: "Never used",
  revokeKeyAsk: "Revoke this key?", revokeKeyHint: "Programs that use it are disconnected immediately.",

  emojiHint: "Everyone can use these in messages and reactions. Large pictures are scaled down; animated ones must be at most 128 KB and 512 pixels.", emojiImage: "Picture", emojiName: "Name", emojiNameHint: "2 to 32 lowercase letters, digits, _ or -",
  addEmoji: "Add emoji", customEmoji: "Custom emoji", noEmoji: "There are no custom emoji.", delete: "Delete", deleteEmojiAsk: (name: string) => `Delete ${name}?`, deleteEmojiHint: "Messages and reactions that use it will show its name instead.",
  replace: "Replace", replaceAsk: (name: string) => `Replace ${name}?`, replaceHint: "The new picture also appears in existing messages and reactions.",

  total: "Files in total", withFiles: "People with files", quota: "Limit per person", noStorage: "This server isn’t configured to store files.", partial: "The server is too large to count every account.", topUsers: "Highest storage use", noFiles: "No files are stored.",

  errors: {
    forbidden: "You don’t have permission to do this.", not_found: "This no longer exists.", quota_exceeded: "The limit has been reached. Remove an entry first.",
    no_scope: "Choose at least one permission.", bad_image: "Choose a PNG, GIF, WebP or JPEG picture. An animated one must be at most 128 KB and 512 pixels.",
  },
};

const de: typeof en = {
  title: "Verwaltung", notAllowed: "Nur Admins und Moderatoren können diese Seite öffnen.", copy: "Kopieren", you: "Du",
  sections: { users: "Konten", invites: "Einladungen", reports: "Meldungen", channels: "Kanäle", keys: "API-Schlüssel", emoji: "Emojis", storage: "Speicher" },
  roles: { user: "Mitglied", moderator: "Moderator", admin: "Admin" },

  findUser: "Nach Name oder E-Mail-Adresse suchen", show: "Anzeigen", filters: { all: "Alle", admin: "Admins", moderator: "Moderatoren", suspended: "Gesperrt" }, noUsers: "Keine Konten gefunden.",
  suspended: "Gesperrt", bot: "Bot", role: "Rolle", email: "E-Mail-Adresse", unverified: "nicht bestätigt", created: "Erstellt", userId: "Benutzer-ID", files: "Dateien", signIn: "Anmeldung",
  methods: { password: "Passwort", provider: "Anmeldedienst", two_factor: "Zwei-Faktor" }, none: "Keine",
  ownAccount: "Nur ein anderer Admin kann deine Rolle ändern oder dein Konto zurücksetzen.", demoteFirst: "Um einen Admin zu sperren oder zu löschen, ändere zuerst die Rolle.",
  makeAdmin: "Zum Admin machen", makeAdminAsk: (name) => `${name} zum Admin machen?`, makeAdminHint: "Admins können jedes Konto verwalten und löschen, auch deines.", roleSaved: "Die Rolle wurde geändert.",
  suspend: "Sperren", unsuspend: "Sperre aufheben", suspendAsk: (name) => `${name} sperren?`, suspendHint: "Die Verbindung wird sofort getrennt, und eine Anmeldung ist erst nach Aufhebung der Sperre möglich. Die Nachrichten bleiben erhalten.",
  resetPassword: "Passwort zurücksetzen", resetLink: "Link zum Zurücksetzen", resetHint: "Gib diesen Link nur der Person, der das Konto gehört. Er gilt einmal innerhalb einer Stunde und meldet dann alle ihre Geräte ab.",
  resetTwoFactor: "Zwei-Faktor-Anmeldung zurücksetzen", reset: "Zurücksetzen", twoFactorAsk: (name) => `Zwei-Faktor-Anmeldung von ${name} zurücksetzen?`,
  twoFactorHint: "Prüfe zuerst die Identität der Person. Ihre Passkeys, Authenticator-Apps und Wiederherstellungscodes werden entfernt, und sie wird abgemeldet.",
  deleteAccount: "Konto löschen", deleteAsk: (name) => `${name} löschen?`, deleteHint: "Die Person wird abgemeldet und aus allen Chats entfernt. Das lässt sich nicht rückgängig machen.", eraseMessages: "Auch ihre Nachrichten löschen", deleted: "Das Konto wurde gelöscht.",

  byLink: "Per Link", byMail: "Per E-Mail", method: "Art der Einladung", expiresAfter: "Läuft ab nach", useLimit: "Gilt für", people: (count) => nDe(count, "1 Person", "# Personen"),
  linkHint: "Wer den Link hat, kann ein Konto erstellen, auch wenn die Registrierung geschlossen ist.", mailHint: "Die E-Mail enthält einen Link für ein Konto.", noMail: "Dieser Server ist nicht für den Versand von E-Mails eingerichtet.",
  createLink: "Link erstellen", sendMail: "Einladung senden", mailQueued: (address) => `Die Einladung wird an ${address} gesendet.`, link: "Einladungslink", shownOnce: "Kopiere ihn jetzt. Er wird nicht noch einmal angezeigt.",
  existingInvites: "Vorhandene Einladungen", noInvites: "Es gibt keine Einladungen.", aLink: "Link", used: (uses, most) => `${uses} von ${most} genutzt`, inactive: "Inaktiv",
  expires: (at) => `Läuft ab: ${at}`, by: (name, at) => `${name}, ${at}`, revoke: "Widerrufen", revokeInviteAsk: "Diese Einladung widerrufen?", revokeInviteHint: "Der Link funktioniert dann nicht mehr. Damit erstellte Konten bleiben bestehen.",

  open: "Offen", resolved: "Erledigt", noOpenReports: "Es gibt keine offenen Meldungen.", noResolvedReports: "Es gibt keine erledigten Meldungen.", reportsHint: "Eine Meldung enthält die Notiz der meldenden Person, aber nicht den Inhalt einer Nachricht. Meldungen werden 90 Tage aufbewahrt.",
  ofMessage: (name) => `Nachricht von ${name}`, ofThread: (name) => `Chat, erstellt von ${name}`, reportedBy: (name, at) => `Gemeldet von ${name}, ${at}`, resolvedBy: (name, at) => `Erledigt von ${name}, ${at}`,
  resolve: "Als erledigt markieren", reopen: "Wieder öffnen", viewAccount: "Konto ansehen", deleteMessage: "Nachricht löschen", deleteMessageAsk: "Diese Nachricht löschen?", deleteMessageHint: "Sie wird für alle gelöscht, und die Meldung gilt als erledigt.",

  channelName: "Name des Kanals", isPrivate: "Nur Eingeladene können beitreten", isDefault: "Neue Konten treten bei", createChannel: "Kanal erstellen", allChannels: "Alle Kanäle", findChannel: "Kanäle suchen", noChannels: "Keine Kanäle gefunden.",
  members: (count) => nDe(count, "1 Mitglied", "# Mitglieder"), private: "Privat", default: "Standard", archived: "Archiviert", manage: "Verwalten", openChannel: "Kanal öffnen", joinAsAdmin: "Als Kanal-Admin beitreten",
  joinAsk: (name) => `${name} beitreten?`, joinHint: "Du wirst Admin des Kanals und kannst seinen Verlauf lesen. Die Mitglieder sehen deinen Beitritt.", join: "Beitreten", joinForAge: "Tritt dem Kanal bei, um sein Höchstalter zu sehen und zu ändern.",
  addDefault: "Neue Konten automatisch hinzufügen", removeDefault: "Neue Konten nicht mehr hinzufügen", makePrivate: "Privat machen", makePublic: "Öffentlich machen", archive: "Archivieren", unarchive: "Aus dem Archiv holen",
  publicAsk: (name) => `${name} öffentlich machen?`, publicHint: "Alle auf diesem Server können dann beitreten und den ganzen Verlauf lesen.",

  keysHint: "Mit einem API-Schlüssel lesen und senden Programme Nachrichten im Namen seines Inhabers. Für die Verwaltung gilt er nicht. Ein Schlüssel, den du erstellst, endet, wenn du dein Passwort änderst, die Admin-Rolle verlierst oder dieses Gerät von einem anderen aus abmeldest.", keyName: "Zweck", owner: "Inhaber", ownerBot: "Ein Bot", ownerMe: "Mein Konto",
  botName: "Benutzername des Bots", botHint: "Der Bot wird erstellt, falls es ihn nicht gibt.", permissions: "Berechtigungen", scopes: { "chat.read": "Nachrichten lesen", "chat.write": "Nachrichten senden", webhooks: "Webhooks verwalten" },
  never: "Nie", createKey: "Schlüssel erstellen", key: "API-Schlüssel", existingKeys: "Vorhandene Schlüssel", noKeys: "Es gibt keine API-Schlüssel.", unnamedKey: "Schlüssel ohne Namen", lastUsed: (at) => `Zuletzt genutzt: ${at}`, neverUsed: "Nie genutzt",
  revokeKeyAsk: "Diesen Schlüssel widerrufen?", revokeKeyHint: "Programme, die ihn nutzen, werden sofort getrennt.",

  emojiHint: "Alle können sie in Nachrichten und Reaktionen verwenden. Große Bilder werden verkleinert; animierte dürfen höchstens 128 KB und 512 Pixel haben.", emojiImage: "Bild", emojiName: "Name", emojiNameHint: "2 bis 32 Kleinbuchstaben, Ziffern, _ oder -",
  addEmoji: "Emoji hinzufügen", customEmoji: "Eigene Emojis", noEmoji: "Es gibt keine eigenen Emojis.", delete: "Löschen", deleteEmojiAsk: (name) => `${name} löschen?`, deleteEmojiHint: "Nachrichten und Reaktionen zeigen dann stattdessen den Namen.",
  replace: "Ersetzen", replaceAsk: (name) => `${name} ersetzen?`, replaceHint: "Das neue Bild erscheint auch in vorhandenen Nachrichten und Reaktionen.",

  total: "Dateien insgesamt", withFiles: "Personen mit Dateien", quota: "Limit pro Person", noStorage: "Dieser Server ist nicht zum Speichern von Dateien eingerichtet.", partial: "Der Server ist zu groß, um jedes Konto zu zählen.", topUsers: "Größter Verbrauch", noFiles: "Es sind keine Dateien gespeichert.",

  errors: {
    forbidden: "Dafür fehlt dir die Berechtigung.", not_found: "Das gibt es nicht mehr.", quota_exceeded: "Das Limit ist erreicht. Entferne zuerst einen Eintrag.",
    no_scope: "Wähle mindestens eine Berechtigung.", bad_image: "Wähle ein PNG-, GIF-, WebP- oder JPEG-Bild. Ein animiertes darf höchstens 128 KB und 512 Pixel haben.",
  },
};

const LANGUAGES: Record<string, typeof en> = { en, de };

export function ta(): typeof en {
  return LANGUAGES[language.value] ?? en;
}
