/**
 * The authority of a set-up. The root token exists only in the memory of one run. A later run gets a new one from the
 * custodians' shares, and the last run revokes all of them.
 */
import { StrongroomError, toHex, utf8 } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import { decodeRootToken, proveShareAt } from "../http/ceremony.ts";
import type { Connection } from "../http/connection.ts";
import { type ApiBody, ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { patiently, read, sealStateOf, unsealWith, write } from "./cluster-calls.ts";

/**
 * Returns a root token of an unfinished cluster, which it unseals if necessary. That is the connection's own token if it is
 * one. Otherwise it prompts for shares. Throws `LocalError` if there are too few.
 */
export async function regainAuthority(terminal: Terminal, connection: Connection): Promise<string> {
  const api = new ServerApi({ ...connection, token: undefined });
  const { sealed, hasKeyService, threshold } = await sealStateOf(api);
  const unseal = (key: string): Promise<ApiBody> =>
    patiently("the node to take a share", () => write(api, "sys/unseal", { key }));
  const question = { threshold, reason: "The set-up was interrupted, and no root token was kept." };
  const shares = sealed && !hasKeyService ? await askShares(terminal, question, unseal) : undefined;
  if (shares !== undefined) await unsealWith(api, shares);
  await untilUnsealed(api);
  if (connection.token !== undefined && (await isRoot(new ServerApi(connection)))) return connection.token;
  return generateRootToken(api, shares ?? (await askShares(terminal, question, (share) => requireShare(api, share))));
}

export async function generateRootToken(api: ServerApi, [key, ...others]: readonly string[]): Promise<string> {
  // An abandoned ceremony blocks the next one for ten minutes, so one request has all shares.
  const made = await patiently("a root token", () =>
    write(api, "sys/ceremony/generate-root", { key, more_keys: others }),
  );
  return decodeRootToken(String(made["encoded_token"]), String(made["otp"]));
}

/** Waits until a key service has unsealed the node. A timeout names the reason that the node gives. */
export async function untilUnsealed(api: ServerApi): Promise<void> {
  await patiently("the key service to unseal the node", async () => {
    const { sealed, problem } = await sealStateOf(api);
    if (sealed && problem !== undefined) throw new RemoteError(problem, 503);
    return sealed ? undefined : true;
  });
}

/** Revokes all root tokens, also those of interrupted runs, and the connection's own. */
export async function revokeRootTokens(connection: Connection): Promise<void> {
  const api = new ServerApi(connection);
  const { accessor: own, orphan } = (await read(api, "auth/token/lookup-self")) ?? {};
  if (orphan === false) {
    // A child would end with its parent, before the other tokens are revoked.
    const { auth } = await write(api, "auth/token/create-orphan", { ttl: "10m" });
    return revokeRootTokens({ ...connection, token: String(auth?.["client_token"]) });
  }
  const listed = (await api.call({ method: "LIST", path: "auth/token/accessors" })).json?.data?.["keys"];
  for (const accessor of (listed as readonly string[]).filter((each) => each !== own)) {
    const request = { method: "POST", body: JSON.stringify({ accessor }) } as const;
    // A token may have expired since the list, or ended with its parent.
    const { json } = await api.call({ ...request, path: "auth/token/lookup-accessor" }, [400]);
    if (hasRootPolicy(json)) await api.call({ ...request, path: "auth/token/revoke-accessor" });
  }
  // The repetition of a request whose response was lost finds no token.
  await api.call({ method: "POST", path: "auth/token/revoke-self" }, [403]);
}

async function isRoot(api: ServerApi): Promise<boolean> {
  const lookUp = () => api.call({ method: "GET", path: "auth/token/lookup-self" }, [403]);
  return hasRootPolicy((await patiently("the node to serve", lookUp)).json);
}

function hasRootPolicy(body: ApiBody | undefined): boolean {
  return (body?.data?.["policies"] as readonly string[] | undefined)?.includes("root") === true;
}

/** Returns different shares in hexadecimal. At a terminal it asks again for one that is mistyped, or that `check` refuses. */
export async function askShares(
  terminal: Terminal,
  { threshold, reason }: { readonly threshold: number; readonly reason: string },
  check: (share: string) => Promise<unknown>,
): Promise<readonly string[]> {
  const { parseShare } = await import("@strongroom/seal");
  terminal.error(`${reason} ${threshold} shares let it continue.\n`);
  const shares = new Set<string>();
  while (shares.size < threshold) {
    const typed = (await terminal.promptHidden(`Share ${shares.size + 1} of ${threshold} (will be hidden): `)).trim();
    if (typed === "") {
      throw new LocalError(
        `The set-up needs ${threshold} different shares: at the prompt, or one on each line of standard input. Custodians elsewhere can give theirs to \`strongroom ceremony start generate-root -with-share\`; then log in with that token, and run this command again.`,
      );
    }
    try {
      const share = toHex(parseShare(utf8(typed)));
      if (shares.has(share)) terminal.error("That share was given already.\n");
      else await check(share);
      shares.add(share);
    } catch (cause) {
      if (!isBadShare(cause)) throw cause;
      if (terminal.ask === undefined)
        throw new RemoteError(
          "One of the shares is not of this cluster, or a rekey lies between it and this data. Run this command again.",
          400,
          { cause },
        );
      terminal.error("That is no share of this cluster. The shares that were given before still count.\n");
    }
  }
  return [...shares];
}

function isBadShare(error: unknown): boolean {
  const code = error instanceof RemoteError ? error.refusal?.code : error instanceof StrongroomError && error.code;
  return code === "wrong_share" || code === "invalid_share";
}

/** Any other refusal is of the challenge, and the next one may be accepted. */
export async function requireShare(api: ServerApi, share: string): Promise<void> {
  await patiently("the node to check a share", async () => {
    await proveShareAt(api, share).catch((cause: unknown) => {
      if (!(cause instanceof RemoteError) || cause.status !== 400 || isBadShare(cause)) throw cause;
      throw new RemoteError(cause.message, 503, { cause });
    });
    return true;
  });
}
