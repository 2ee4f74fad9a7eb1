/** Invites a person, and converts between an invitation and its link. */
import { unescape as decode } from "node:querystring";
import type { Api } from "@strongroom/client/commands";
import { trimAround } from "@strongroom/runtime";
import {
  invitationPath as checkedPath,
  type InvitationWish,
  invite as inviteThrough,
  type NewInvitation,
} from "@strongroom/workflows/invitation";
import { LocalError, RemoteError } from "../errors.ts";
import { parseAddresses } from "../http/connection.ts";

/** The parts of a link. */
export interface InvitationLink {
  readonly address: URL;
  readonly namespace: string | undefined;
  readonly name: string;
  readonly secret: string;
}

const PAGE = "/ui/invitation/";

/** Throws `LocalError` or `RemoteError`. */
export function invite(api: Api, wish: InvitationWish): Promise<NewInvitation> {
  const own = invitationPath(wish.name);
  const write = async (path: string, body: object) =>
    (await api.call({ method: "POST", path, body: JSON.stringify(body), ...(path !== own && { preflight: true }) }))
      .json;
  const subcodeOf = (error: unknown) => (error instanceof RemoteError ? error.refusal?.subcode : undefined);
  return inviteThrough({ write, subcodeOf }, { ...wish, mount: wish.mount && trimAround(wish.mount, "/") });
}

export function invitationPath(name: string): string {
  return checkedPath(name, LocalError);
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
