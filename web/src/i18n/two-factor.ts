// Strings of two-factor sign-in, in each language. They are loaded with its dialogs.

import { language } from ".";

const en = {
  title: "Two-factor sign-in",
  off: "Protect your account with a second step at sign-in: a passkey, or a code from an authenticator app. When you turn this on, your other devices and apps must sign in again, and the links and keys that they created stop working.",
  on: "Two-factor sign-in is on.", required: "Your administrator requires it for your account.",
  mustEnroll: "Your administrator requires two-factor sign-in. Set it up to continue.",
  passkey: "Passkey", app: "Authenticator app", addPasskey: "Add a passkey", usePasskey: "Use a passkey", signInWithPasskey: "Sign in with a passkey", addApp: "Set up an authenticator app", replaceApp: "Replace the authenticator app",
  passkeyHint: "A passkey uses your fingerprint, face or screen lock. You can also sign in with it instead of your password.",
  passkeyName: "Name of the passkey", createPasskey: "Create passkey", passkeysElsewhere: (domain: string) => `Passkeys work only at ${domain}, in a browser that supports them.`,
  scanHint: "Scan this QR code with your authenticator app, then enter the 6-digit code that it shows.", qr: "QR code for your authenticator app", setupKey: "Or enter this key:", openApp: "Open in an authenticator app",
  appCode: "Code from your authenticator app", recoveryCode: "Recovery code", useRecoveryCode: "Use a recovery code", useApp: "Use your authenticator app", verify: "Verify",
  lostAll: "If you’ve lost your recovery codes too, ask your administrator to reset two-factor sign-in.",
  confirmTitle: "Confirm that it’s you", next: "Continue", signInAgain: "Your account has no password. Sign out, sign in again, and repeat this within 10 minutes.",
  added: (when: string) => `Added ${when}`, lastUsed: (when: string) => `Last used ${when}`, factorAdded: "Added to your account.",
  remove: "Remove", removeFactor: (name: string) => `Remove ${name}`, removeHint: "You won’t be able to sign in with it anymore.", removeLastHint: "This turns off two-factor sign-in and deletes your recovery codes.",
  recoveryCodes: "Recovery codes", codesLeft: (count: number) => `${count} left`, newCodes: "Get new recovery codes", newCodesHint: "Your current recovery codes will stop working.",
  codesHint: "Save these codes somewhere other than this device. Each one signs you in once if you lose your passkey or authenticator app. They won’t be shown again.",
  codesFile: "Your Messenger recovery codes. Each can be used once.", copy: "Copy", savedCodes: "I’ve saved my recovery codes",
  errors: {
    invalid_code: "That didn’t work. A code must be current, and can be used only once.",
    rate_limited: "Too many incorrect attempts. Try again later, or use another method.",
    wrong_credentials: "Incorrect password.",
    conflict: "You’ve reached the limit of 10 passkeys. Remove one first.",
    last_sign_in: "Your administrator requires two-factor sign-in. Add another method before you remove this one.",
    passkey_not_used: "No passkey was used. Try again, or use another method.",
    passkey_exists: "This device already has a passkey for your account.",
    passkey_rejected: "This passkey wasn’t accepted. It may have been removed from your account.",
  },
};

const de: typeof en = {
  title: "Zwei-Faktor-Anmeldung",
  off: "Schütze dein Konto mit einem zweiten Schritt bei der Anmeldung: einem Passkey oder einem Code aus einer Authenticator-App. Wenn du das einschaltest, musst du dich auf deinen anderen Geräten und in Apps neu anmelden, und dort erstellte Links und Schlüssel werden ungültig.",
  on: "Die Zwei-Faktor-Anmeldung ist eingeschaltet.", required: "Die Betreiber verlangen sie für dein Konto.",
  mustEnroll: "Die Betreiber verlangen eine Zwei-Faktor-Anmeldung. Richte sie ein, um fortzufahren.",
  passkey: "Passkey", app: "Authenticator-App", addPasskey: "Passkey hinzufügen", usePasskey: "Passkey verwenden", signInWithPasskey: "Mit Passkey anmelden", addApp: "Authenticator-App einrichten", replaceApp: "Authenticator-App ersetzen",
  passkeyHint: "Ein Passkey nutzt deinen Fingerabdruck, dein Gesicht oder deine Displaysperre. Du kannst dich damit auch ohne Passwort anmelden.",
  passkeyName: "Name des Passkeys", createPasskey: "Passkey erstellen", passkeysElsewhere: (domain) => `Passkeys funktionieren nur unter ${domain} und nur in Browsern, die sie unterstützen.`,
  scanHint: "Scanne diesen QR-Code mit deiner Authenticator-App und gib dann den 6-stelligen Code ein, den sie anzeigt.", qr: "QR-Code für deine Authenticator-App", setupKey: "Oder gib diesen Schlüssel ein:", openApp: "In einer Authenticator-App öffnen",
  appCode: "Code aus deiner Authenticator-App", recoveryCode: "Notfallcode", useRecoveryCode: "Notfallcode verwenden", useApp: "Authenticator-App verwenden", verify: "Bestätigen",
  lostAll: "Wenn du auch deine Notfallcodes verloren hast, bitte die Betreiber, die Zwei-Faktor-Anmeldung zurückzusetzen.",
  confirmTitle: "Bestätige, dass du es bist", next: "Weiter", signInAgain: "Dein Konto hat kein Passwort. Melde dich ab und wieder an, und wiederhole dies innerhalb von 10 Minuten.",
  added: (when) => `Hinzugefügt: ${when}`, lastUsed: (when) => `Zuletzt benutzt: ${when}`, factorAdded: "Zu deinem Konto hinzugefügt.",
  remove: "Entfernen", removeFactor: (name) => `${name} entfernen`, removeHint: "Du kannst dich damit dann nicht mehr anmelden.", removeLastHint: "Damit wird die Zwei-Faktor-Anmeldung ausgeschaltet, und deine Notfallcodes werden gelöscht.",
  recoveryCodes: "Notfallcodes", codesLeft: (count) => `${count} übrig`, newCodes: "Neue Notfallcodes erstellen", newCodesHint: "Deine bisherigen Notfallcodes funktionieren dann nicht mehr.",
  codesHint: "Bewahre diese Codes außerhalb dieses Geräts auf. Mit jedem kannst du dich einmal anmelden, falls du deinen Passkey oder deine Authenticator-App verlierst. Sie werden nicht noch einmal angezeigt.",
  codesFile: "Deine Notfallcodes für Messenger. Jeder gilt einmal.", copy: "Kopieren", savedCodes: "Ich habe meine Notfallcodes gespeichert",
  errors: {
    invalid_code: "Das hat nicht geklappt. Ein Code muss aktuell sein und gilt nur einmal.",
    rate_limited: "Zu viele Fehlversuche. Versuche es später erneut oder verwende eine andere Methode.",
    wrong_credentials: "Dieses Passwort ist falsch.",
    conflict: "Du hast die Höchstzahl von 10 Passkeys erreicht. Entferne zuerst einen.",
    last_sign_in: "Die Betreiber verlangen eine Zwei-Faktor-Anmeldung. Füge eine andere Methode hinzu, bevor du diese entfernst.",
    passkey_not_used: "Es wurde kein Passkey verwendet. Versuche es erneut oder verwende eine andere Methode.",
    passkey_exists: "Dieses Gerät hat schon einen Passkey für dein Konto.",
    passkey_rejected: "Dieser Passkey wurde nicht angenommen. Vielleicht wurde er aus deinem Konto entfernt.",
  },
};

export function t2(): typeof en {
  return language.value === "de" ? de : en;
}
