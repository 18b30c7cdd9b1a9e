// The English strings of the first screen: the components' and the web client's.

import { en as shared } from "#react/strings/index";
import type { en as extra } from "#react/strings/generated/extra";
import type { ErrorCode } from "messenger-sdk";
import { en as brief } from "./generated/brief";
import { en as core } from "./generated/core";

/** Refusals that only a mistake of this client brings about: what the server says of them is shown as it is. */
type Mistake =
  | "invalid_request"
  | "invalid_cursor"
  | "method_not_allowed"
  | "not_a_group"
  | "not_a_pair"
  | "duplicate_client_seq"
  | "idempotency_key_reused"
  | "idempotency_key_required"
  | "unsupported_media_type"
  | "upgrade_required"
  | "two_factor_required"
  | "headers_too_large"
  | "key_conflict"
  | "stale_registration"
  | "too_many_prekeys"
  | "device_mismatch"
  | "presence_hidden"
  | "precondition_failed"
  | "not_searchable";
/** These have a sentence only for files. */
type FileError = Exclude<keyof typeof extra.fileErrors, "quota_exceeded" | "body_too_large" | "not_found">;
/** The channel forms, the composer and polls explain these. */
type ChannelError = "channel_name_taken" | "slow_mode" | "poll_closed";
/** The administration pages explain these. */
type AdminError = "user_group_exists" | "user_group_managed" | "user_group_limit";
/** Cards and forms explain these. */
type BotError = "bot_unavailable" | "interaction_expired";
/** What the client adds to the codes of the API. */
type Own =
  | "invalid_challenge"
  | "account_deactivated"
  | "invalid_response"
  | "banned"
  | "last_admin"
  | "offline"
  | "not_activated"
  | "signed_out"
  | "sign_in_cancelled"
  | "not_started"
  | "interrupted"
  | "too_long"
  | "store"
  | "nobody"
  | "changing"
  | "unexpected_recipient"
  | "kind_changed";
/** Whatever else people can meet has a sentence, which the compiler checks. */
type Explained =
  | Own
  | Exclude<ErrorCode, Mistake | FileError | ChannelError | AdminError | BotError | "unavailable" | "outcome_unknown" | "history_changed">;

export const en = {
  ...shared,
  ...brief,
  ...core,
  errors: { ...shared.errors, ...core.errors } satisfies Record<Explained, string>,
  /** What is wrong with a field, by its name in the API. */
  fields: core.fields as Record<string, string>,
};

export type Strings = typeof en;
