/** Invites a person, and converts between an invitation and its link. */
import { unescape as decode } from "node:querystring";
import type { Api } from "@strongroom/client/commands";
import { trimAround, trimEnd } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import { parseAddresses } from "../http/connection.ts";

export interface InvitationWish {
  readonly name: string;
  /** The address at which the person's browser reaches a node. */
  readonly address: URL;
  /** The path of the auth method below `auth/` (default: `userpass`, or the only one with passwords). */
  readonly mount?: string | undefined;
  /** The lifetime of the link, such as `24h` (default 72h). */
  readonly ttl?: string | undefined;
}

/** The server's record of an invitation. */
export interface Invitation {
  readonly name: string;
  readonly entity_id: string;
  /** The path of the auth method below `auth/`, without a slash. */
  readonly mount: string;
  readonly expire_time: string;
  readonly invited_by: string;
  readonly state: "ended" | "expired" | "open";
  /** Says why it has ended. */
  readonly reason: string;
}

export interface NewInvitation extends Invitation {
  readonly link: string;
  /** True if the name had an invitation before, whose link no longer works. */
  readonly replaced: boolean;
  /** True if the auth method lets its users change their passwords. */
  readonly password_change: boolean;
  readonly warnings: readonly string[] | null;
}

/** The parts of a link. */
export interface InvitationLink {
  readonly address: URL;
  readonly namespace: string | undefined;
  readonly name: string;
  readonly secret: string;
}

const PAGE = "/ui/invitation/";
export const PASSWORD_LOGIN = {
  type: "userpass",
  options: { password_change: "true" },
  config: { listing_visibility: "unauth" },
} as const;

/**
 * Creates a user without a password and its entity, and enables the auth method if there is none. A repeated call keeps all
 * three, and replaces the link. Throws `RemoteError`.
 */
export async function invite(api: Api, { name, address, ttl, ...wish }: InvitationWish): Promise<NewInvitation> {
  const mount = wish.mount === undefined ? undefined : trimAround(wish.mount, "/");
  const request = { method: "POST", path: invitationPath(name), body: JSON.stringify({ mount, ttl }) } as const;
  const { json } = await api.call(request).catch(async (error: unknown) => {
    if (!(error instanceof RemoteError) || error.refusal?.subcode !== "no_password_login") throw error;
    const body = JSON.stringify(PASSWORD_LOGIN);
    await api.call({ method: "POST", path: `sys/auth/${mount ?? PASSWORD_LOGIN.type}`, body, preflight: true });
    return api.call(request);
  });
  const { link_path: path, secret: _secret, ...data } = json?.data ?? {};
  const base = `${address.origin}${trimEnd(address.pathname, "/")}`;
  return { ...(data as unknown as NewInvitation), link: base + String(path), warnings: json?.warnings ?? null };
}

/** Throws `LocalError` for a name that would lead to another route. */
export function invitationPath(name: string): string {
  if (name === "" || name.includes("/")) throw new LocalError("A name must not be empty or contain a slash.");
  return `identity/invitation/${name}`;
}

/** Throws `LocalError`, whose message does not repeat the link. */
export function parseLink(text: string): InvitationLink {
  const url = URL.parse(text.trim());
  const at = url?.pathname.lastIndexOf(PAGE) ?? -1;
  if (url === null || at < 0 || url.hash.length < 2 || !/^https?:$/.test(url.protocol)) {
    throw new LocalError("This is not the link of an invitation. Copy all of it, with the part after the #.");
  }
  return {
    address: parseAddresses(url.origin + url.pathname.slice(0, at)).address,
    namespace: url.searchParams.get("namespace") ?? undefined,
    name: decode(url.pathname.slice(at + PAGE.length)),
    secret: url.hash.slice(1),
  };
}
