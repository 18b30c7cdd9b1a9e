// Registration, sign-in and password reset with a password. Loaded when a form is submitted.

import { Session } from "messenger-sdk";
import { enter, reenter } from "./enter";
import { preference } from "./preferences";
import { api } from "./sign-in";

export function device(): { device_type: string; platform: string } {
  const agent = navigator.userAgent;
  const browser = ["Firefox", "Edg", "Chrome", "Safari"].find((name) => agent.includes(name)) ?? "Browser";
  const system = ["Android", "iPhone", "iPad", "Mac", "Windows", "Linux"].find((name) => agent.includes(name)) ?? "";
  return { device_type: browser === "Edg" ? "Edge" : browser, platform: system };
}

function named(login: string): { email: string } | { username: string } {
  return login.includes("@") ? { email: login } : { username: login };
}

function keepDeviceToken(session: Session): Session {
  preference.deviceToken.value = session.deviceToken ?? "";
  return session;
}

export async function signIn(login: string, password: string): Promise<void> {
  const token = preference.deviceToken.peek();
  const credentials = { ...named(login), password, ...device(), ...(token === "" ? {} : { device_token: token }) };
  await reenter((options, device_id) => Session.signIn(options, { ...credentials, device_id }).then(keepDeviceToken));
}

export interface Newcomer {
  username: string;
  password: string;
  /** Those that are empty are left out. */
  name: string;
  email: string;
  invitation: string;
}

export async function register({ username, password, name, email, invitation }: Newcomer): Promise<void> {
  const given = { display_name: name, email, invitation };
  const more = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== ""));
  await enter((options) => Session.register(options, { username, password, ...more, ...device() }).then(keepDeviceToken), name);
}

/** Has a code mailed, if there is such an account with an address. */
export async function forgot(login: string): Promise<void> {
  await api.post("/v1/auth/password/forgot", { body: named(login) });
}

export async function setPassword(login: string, code: string, password: string): Promise<void> {
  await api.post("/v1/auth/password/reset", { body: { ...named(login), code, new_password: password } });
}
