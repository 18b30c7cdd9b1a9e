// German of notifications, which the service worker writes without a page.

import type { Brief } from "./brief.en";

import { brief as shared } from "#react/strings/brief.de";

export { n } from "#react/strings/brief.de";

export const brief: Brief = {
  ...shared,
  appName: "Messenger", newMessage: "Neue Nachricht",
  noticeRead: "Auf einem anderen Gerät gelesen", noticeDeleted: "Nachricht gelöscht", noticeUpdated: "Unterhaltungen aktualisiert",
};
