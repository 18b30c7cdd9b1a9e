// English of notifications, which the service worker writes without a page.

import { brief as shared } from "#react/strings/brief.en";

export { n } from "#react/strings/brief.en";

export const brief = {
  ...shared,
  appName: "Messenger", newMessage: "New message",
  noticeRead: "Read on another device", noticeDeleted: "Message deleted", noticeUpdated: "Conversations updated",
};

export type Brief = typeof brief;
