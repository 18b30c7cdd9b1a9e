// German.

import { de as shared } from "#react/strings/de";
import { brief, n } from "./brief.de";
import type { Strings } from "./en";

export const de: Strings = {
  ...shared,
  ...brief,
  name: "Deutsch",
  done: "Fertig", more: "Mehr", add: "Hinzufügen", remove: "Entfernen",

  signIn: "Anmelden", signUp: "Konto anlegen", welcome: "Willkommen zurück", join: "Leg dein Konto an",
  username: "Benutzername", usernameOrEmail: "Benutzername oder E-Mail-Adresse", password: "Passwort", showPassword: "Passwort zeigen", hidePassword: "Passwort verbergen",
  displayName: "Dein Name", displayNameHint: "Andere sehen ihn. Du kannst ihn später ändern.", passwordHint: "Mindestens 8 Zeichen",
  invitation: "Einladungscode", invitationHint: "Konten gibt es hier nur auf Einladung.", invited: "Du bist eingeladen. Wähle einen Namen und ein Passwort.",
  newHere: "Neu hier?", haveAccount: "Schon ein Konto?", haveInvitation: "Eingeladen?", useToken: "Token benutzen", usePassword: "Passwort benutzen",
  registrationClosed: "Konten legen hier die Betreiber an. Frag sie nach einem.", noRegistration: "Keine neuen Konten",
  email: "E-Mail-Adresse", emailOptional: "E-Mail-Adresse (freiwillig)", emailHint: "Sobald du sie bestätigt hast, kannst du damit dein Passwort zurücksetzen.",
  continueWith: (provider) => `Weiter mit ${provider}`, or: "oder", signingInWith: (provider) => `Anmeldung mit ${provider} …`,
  noAccountYet: (provider) => `Du hast hier noch kein Konto. Um eins anzulegen, gib deinen Einladungscode ein und wähle noch einmal ${provider}.`,
  noAccountClosed: "Du hast hier noch kein Konto, und neue legen nur die Betreiber an.",
  forgotPassword: "Passwort vergessen?", setPassword: "Wähle ein neues Passwort", haveCode: "Ich habe einen Code",
  code: "Code",
  token: "Zugangstoken", tokenHint: "Für alle, deren Konto woanders liegt. Du bekommst es vom Betreiber oder aus deiner App.",
  tokenEnds: "Wenn es abläuft, wirst du abgemeldet.", signedOutOnce: "Du wurdest abgemeldet. Melde dich an, um weiterzumachen.",

  search: "Suchen", searchHint: "Personen und Nachrichten suchen", newChat: "Neuer Chat",
  channels: "Kanäle", browseChannels: "Kanäle entdecken", invitedToChat: "Du wurdest in einen Chat eingeladen. Um beizutreten, brauchst du ein Konto auf diesem Server.",
  all: "Alle", favourites: "Favoriten", requests: "Anfragen",
  requestsHint: (count) => n(count, "1 Person möchte dir schreiben", "# Personen möchten dir schreiben"),
  noChatsHint: "Such jemanden beim Namen und sag hallo.",
  noneHere: "Hier ist nichts", noneHereHint: "Passende Unterhaltungen erscheinen hier.",
  pickChatHint: "Oder beginne eine neue.",
  people: "Personen", nothingFound: (query) => `Nichts gefunden zu „${query}“`,

  searchChat: "In diesem Chat suchen",
  followedThreads: "Threads, denen du folgst",
  selectMessages: "Nachrichten auswählen", selectLimit: (most) => `Du kannst bis zu ${most} Nachrichten auswählen.`,
  media: "Medien und Dateien", shortcuts: "Tastenkürzel", chatActions: "Chat-Aktionen",
  off: "Aus",

  next: "Weiter",

  settings: "Einstellungen",
  accountDeleted: "Dein Konto ist gelöscht.",
  durability: {
    evictable: "Dieser Browser kann deine Nachrichten löschen, wenn der Speicher knapp wird. Safari löscht sie nach 7 Tagen ohne Besuch.",
    private: "Dies scheint ein privates Fenster zu sein. Deine Nachrichten werden gelöscht, wenn du es schließt.",
    memory: shared.notStored,
    insecure: "Diese Seite verwendet kein HTTPS. Andere im Netzwerk können dein Passwort mitlesen, und deine Nachrichten werden gelöscht, wenn du die Seite schließt oder neu lädst.",
  },

  errors: {
    ...shared.errors,
    wrong_recovery_key: "Dieser Schlüssel öffnet keine Sicherung von dir. Vielleicht fehlt ein Zeichen oder ist falsch.", backup_exists: "Du hast schon eine Sicherung. Hol erst ihre Nachrichten, oder lösche sie.",
    quota_exceeded: "Auf diesem Server ist kein Platz mehr für deine Sicherung. Was du zuletzt geschrieben hast, fehlt darin.",
    wrong_credentials: "Name oder Passwort ist falsch.", username_taken: "Diesen Benutzernamen gibt es schon.", email_taken: "Diese E-Mail-Adresse gibt es schon.", registration_closed: "Konten legen hier nur die Betreiber an. Frag sie nach einem.",
    invalid_invitation: "Diese Einladung gilt nicht oder wurde schon benutzt.", invalid_code: "Dieser Code ist falsch, schon benutzt oder abgelaufen.",
    invalid_sign_in: "Diese Anmeldung ist vorbei oder wurde schon benutzt. Beginn von vorn.", provider_unavailable: "Die Anmeldung dort geht gerade nicht. Versuch es später nochmal, oder melde dich anders an.", invalid_challenge: "Dieser Schritt ist abgelaufen. Beginne erneut.", sign_in_cancelled: "Du hast die Anmeldung dort nicht abgeschlossen. Versuch es nochmal, oder melde dich anders an.",
    identity_taken: "Mit diesem Konto meldet sich hier schon jemand anderes an.", last_sign_in: "Du könntest dich nicht mehr anmelden. Leg erst ein Passwort fest.",
    last_admin: "Der letzte Admin kann seine Rechte nicht abgeben. Mache zuerst eine andere Person zum Admin.",
  },
  fields: {
    username: "Ein Benutzername hat 2 bis 32 Buchstaben und Ziffern, auch . _ und -", password: "Ein Passwort hat mindestens 8 Zeichen.", new_password: "Ein Passwort hat mindestens 8 Zeichen.", email: "Das ist keine E-Mail-Adresse.",
    redirect_uri: "Von dort darf auf diesem Server niemand zur Adresse dieser Seite zurückkommen. Die Betreiber können sie in accounts.redirect_uris eintragen.",
  },
};
