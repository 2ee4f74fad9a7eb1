import { variableLine } from "@strongroom/os";
import { asError, shellQuoted } from "@strongroom/runtime";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, RemoteError } from "../../errors.ts";
import { atNode, CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { storeToken } from "../../http/token-file.ts";
import type { Context } from "../../input/context.ts";
import { findVariable } from "../../input/environment.ts";
import { completeLogin } from "../../login/mfa-prompt.ts";
import { display } from "../../output/output.ts";
import { type InvitationLink, invitationPath, parseLink } from "../../people/invitation.ts";
import { promptNewPassword } from "../../people/new-password.ts";

interface Offer {
  readonly name: string;
  readonly mount: string;
  readonly second_factors: readonly Readonly<Record<"issuer" | "key" | "method_id" | "url", string>>[];
}

interface Chosen {
  readonly password: string;
  /** The codes by the ID of their method. */
  readonly passcodes: ReadonlyMap<string, string>;
}

const ATTEMPTS = 3;

export const inviteAccept: Command = defineCommand({
  usage: "[options] [LINK]",
  description: `Sets your password with the link of an invitation, logs in, and stores the token in ~/.vault-token. If the login needs a second factor, it shows the key for your authenticator app.

It prompts for the link, the password and any code. From a pipe it reads them as lines, in that order. The link names the server and the namespace.

  strongroom invite accept`,
  flags: { ...CONNECTION_FLAGS, "no-login": { kind: "switch", help: "Only set the password." } },
  async run(context, { flags, positional: [given = "-"] }) {
    const { terminal, environment } = context;
    const link = parseLink(given === "-" ? await terminal.promptHidden("Link (will be hidden): ") : given);
    const configured = connectionFrom(context, flags);
    const connection = flags.address === undefined ? atNode(configured, link.address) : configured;
    // The link may name any server, which must not get the stored token.
    const api = new ServerApi({ ...connection, namespace: link.namespace, token: undefined, wrapTtl: undefined });
    const offer = (await send(api, link, "lookup", {})).json?.data as unknown as Offer;
    terminal.out(`Choose the password of ${link.name} at ${connection.address.origin}.\n`);
    const chosen = await accept(context, api, link, offer);
    if (flags["no-login"]) {
      terminal.out("Success! Your password is set.\n");
      return EXIT.ok;
    }
    storeToken(environment, await logIn(context, api, offer, chosen));
    terminal.out("Success! Your password is set, and you are logged in. The token is stored in ~/.vault-token.\n");
    const address = connection.address.href.replace(/\/$/, "");
    const later = [
      findVariable(environment, "ADDR")?.value === address ? "" : variableLine("VAULT_ADDR", address),
      link.namespace === configured.namespace ? "" : variableLine("VAULT_NAMESPACE", link.namespace ?? ""),
      ...[findVariable(environment, "TOKEN") ?? []].flat().map(({ name }) => variableLine(name, undefined)),
    ].filter(Boolean);
    if (later.length > 0) terminal.out(`\nFor later commands:\n${later.map((line) => `  ${line}\n`).join("")}`);
    const path = offer.mount === "userpass" ? "" : ` -path=${shellQuoted(offer.mount)}`;
    terminal.out(`\nTo log in again: strongroom login -method=userpass${path} username=${shellQuoted(offer.name)}\n`);
    return EXIT.ok;
  },
});

function send(api: ServerApi, { name, secret }: InvitationLink, step: "accept" | "lookup", fields: object) {
  const body = JSON.stringify({ secret, ...fields });
  return api.call({ method: "POST", path: `${invitationPath(name)}/${step}`, body, preflight: true });
}

/** A person at a terminal may correct a password or a code, so that the keys in the app stay the same. */
async function accept(context: Context, api: ServerApi, link: InvitationLink, offer: Offer): Promise<Chosen> {
  const { terminal } = context;
  const factors = offer.second_factors;
  const keys = Object.fromEntries(factors.map(({ method_id: id, key }) => [id, key]));
  let password = await promptNewPassword(terminal);
  for (const { key, url } of factors)
    terminal.error(
      `\nYour login needs a second factor. Add this key to an authenticator app:\n\n  ${key}\n  ${url}\n\n`,
    );
  for (let attempt = 1; ; attempt++) {
    const passcodes = new Map<string, string>();
    for (const { method_id: id, issuer } of factors)
      passcodes.set(id, (await terminal.promptHidden(`Code for ${issuer} (will be hidden): `)).replaceAll(" ", ""));
    try {
      await send(api, link, "accept", { password, totp_keys: keys, passcodes: Object.fromEntries(passcodes) });
      return { password, passcodes };
    } catch (error) {
      const refusal = error instanceof RemoteError && error.status === 400 ? error.refusal : undefined;
      const isPassword = refusal?.code === "invalid_field";
      const mayRetry = terminal.ask !== undefined && attempt < ATTEMPTS && (isPassword || factors.length > 0);
      if (refusal === undefined || !mayRetry) throw error;
      terminal.error(`Try again: ${refusal.errors.join(" ")}\n`);
      if (isPassword) password = await promptNewPassword(terminal);
    }
  }
}

async function logIn(context: Context, api: ServerApi, { mount, name }: Offer, chosen: Chosen): Promise<string> {
  try {
    const json = await api.post(`auth/${mount}/login/${name}`, { password: chosen.password });
    return display((await completeLogin(context, api, json, chosen.passcodes)).auth?.["client_token"]);
  } catch (cause) {
    const status = cause instanceof RemoteError ? cause.status : 0;
    throw new RemoteError(`Your password is set, but the login has failed. ${asError(cause).message}`, status, {
      cause,
    });
  }
}
