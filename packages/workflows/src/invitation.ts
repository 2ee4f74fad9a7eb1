/** Invites a person. */
import { type Reply, SharingError } from "./api.ts";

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

export interface InvitationWish {
  readonly name: string;
  /** The address at which the person's browser reaches a node. */
  readonly address: URL;
  /** The path of the auth method below `auth/` (default: `userpass`, or the only one with passwords). */
  readonly mount?: string | undefined;
  /** The lifetime of the link, such as `24h` (default 72h). */
  readonly ttl?: string | undefined;
}

interface Sender {
  write(path: string, body: object): Promise<Pick<Reply, "data" | "warnings"> | undefined>;
  /** Returns the subcode of an error that `write` has thrown. */
  subcodeOf(error: unknown): string | undefined;
}

export const INVITATIONS = "identity/invitation/";
export const PASSWORD_LOGIN = {
  type: "userpass",
  options: { password_change: "true" },
  config: { listing_visibility: "unauth" },
} as const;

/**
 * Creates a user without a password and its entity, and enables the auth method if there is none. A repeated call keeps all
 * three, and replaces the link.
 */
export async function invite(sender: Sender, { name, address, mount, ttl }: InvitationWish): Promise<NewInvitation> {
  const send = () => sender.write(invitationPath(name), { mount, ttl });
  const reply = await send().catch(async (error: unknown) => {
    if (sender.subcodeOf(error) !== "no_password_login") throw error;
    await sender.write(`sys/auth/${mount ?? PASSWORD_LOGIN.type}`, PASSWORD_LOGIN);
    return await send();
  });
  const {
    link_path: path,
    secret: _secret,
    ...data
  } = (reply?.data ?? {}) as NewInvitation & Record<"link_path" | "secret", string>;
  const base = [address.origin, ...address.pathname.split("/").filter(Boolean)].join("/");
  return { ...data, link: base + path, warnings: reply?.warnings ?? null };
}

/** Throws a `Refusal` for a name that would lead to another route. */
export function invitationPath(name: string, Refusal: new (message: string) => Error = SharingError): string {
  if (name === "" || name.includes("/")) throw new Refusal("A name must not be empty or contain a slash.");
  return INVITATIONS + name;
}
