/** The inviter's commands: `invite`, `invite list` and `invite withdraw`. */

import { isLoopback } from "@strongroom/runtime";
import type { Invitation, NewInvitation } from "@strongroom/workflows/invitation";
import { type Command, defineCommand } from "../../command.ts";
import { LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom, parseAddresses } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print, printDone, table } from "../../output/output.ts";
import { invitationPath, invite } from "../../people/invitation.ts";
import { defineApiCommand } from "../common/api-command.ts";

export const invitePerson: Command = defineCommand({
  usage: "[options] NAME",
  description: `Prints a link with which a new person sets a password. The link works once, in a browser or with \`invite accept\`. You can share folders with the person at once. A second run for the name replaces the link.

If no auth method stores passwords, the command enables userpass. \`invite list\` and \`invite withdraw\` manage the invitations.

  strongroom invite ann
  strongroom invite -ttl=8h -link-address=https://secrets.example.com ann`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    "wrap-ttl": { kind: "string", help: "", unsupported: "the link works only once already." },
    ttl: { kind: "string", value: "DURATION", help: "Lifetime of the link, at most 30 days.", default: "72h" },
    path: {
      kind: "string",
      value: "PATH",
      help: "Path of the userpass auth method.",
      default: "userpass, or the only one",
    },
    "link-address": {
      kind: "string",
      value: "URL",
      help: "Address at which the person reaches the server.",
      default: "the address of this command",
    },
  },
  async run(context, { flags, format, positional: [name = ""] }) {
    const connection = { ...connectionFrom(context, { ...flags, "wrap-ttl": undefined }), wrapTtl: undefined };
    const { address } = flags["link-address"] === undefined ? connection : parseAddresses(flags["link-address"]);
    const wish = { name, address, mount: flags.path, ttl: flags.ttl };
    const { warnings, ...data } = await invite(new ServerApi(connection), wish);
    return print(context, format, { body: { data, warnings }, table: () => invitedText(data) }, flags.field);
  },
});

export const inviteList: Command = defineApiCommand({
  description: `Lists the invited people who have not set a password, also those whose link has expired or ended.

  strongroom invite list`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const api = connect();
    const request = { method: "LIST", path: "identity/invitation", preflight: true } as const;
    const response = await api.call(request, [404]);
    if (response.json?.errors?.length) throw api.failure(request, response);
    const { keys = [], key_info: info = {} } = (response.json?.data ?? {}) as {
      readonly keys?: readonly string[];
      readonly key_info?: Readonly<Record<string, Invitation>>;
    };
    const rows = keys.map((name) => {
      const { state = "", reason, invited_by: inviter = "", expire_time: end = "" } = info[name] ?? {};
      return [name, inviter, end, reason ? `${state}: ${reason}` : state];
    });
    const text = (): string =>
      rows.length === 0 ? "There are no invitations.\n" : table(["Name", "Invited by", "Expires", "State"], rows);
    const body = { data: { keys, key_info: info }, warnings: response.json?.warnings ?? null };
    return print(context, format, { body, table: text });
  },
});

export const inviteWithdraw: Command = defineApiCommand({
  usage: "[options] NAME",
  description: `Ends the link of an invitation, and deletes the user and the entity that it has created, with their shares. For a person who has accepted, use \`offboard\`.

  strongroom invite withdraw ann`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional: [name = ""] }) {
    const { json } = await connect().call({ method: "DELETE", path: invitationPath(name) });
    if (json?.warnings?.length) throw new LocalError(`Nothing was withdrawn: ${json.warnings.join("; ")}.`);
    return printDone(context, format, `Success! The invitation of ${name} is withdrawn.`);
  },
});

function invitedText(invited: Omit<NewInvitation, "warnings">): string {
  const { name, link, mount, expire_time: end, replaced, password_change: mayChange } = invited;
  const isLocal = isLoopback(new URL(link).hostname.replace(/^\[|\]$/g, ""));
  return [
    `Send this link to ${name} alone. It works once, until ${end}.\n\n  ${link}\n\n`,
    "It opens in a browser, or at a terminal with: strongroom invite accept\n",
    isLocal ? "Its address works only on this machine. For a person elsewhere, repeat with -link-address=URL.\n" : "",
    replaced ? "The earlier link no longer works.\n" : "",
    mayChange
      ? ""
      : `To let users change their passwords: strongroom auth tune -options=password_change=true ${mount}\n`,
  ].join("");
}
