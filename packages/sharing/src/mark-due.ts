/** Marks the secrets that a former recipient has read as due. */
import type { Verdict } from "@strongroom/runtime/verdict";
import { type Api, remove, SharingError, write } from "./api.ts";
import { type Folder, valuesPath } from "./folder.ts";
import type { Reads } from "./reads.ts";
import { NAME_PREFIX } from "./share.ts";
import { policyPath } from "./state.ts";

interface Report {
  readonly secrets: readonly { readonly path: string; readonly state: string }[];
  readonly verdict: Verdict;
}

const HELPER_TTL = "1h";
const REVOKE_SELF = "auth/token/revoke-self";

/**
 * Returns the paths of the secrets that are due now, because they still have a value that was read. The server marks what
 * an offboarded client has read, and the recipient is not to be offboarded. So a token of this function repeats the reads
 * and is offboarded instead. Its responses are wrapped, and no value leaves the server. Throws `SharingError` if a secret
 * may have been missed.
 */
export async function markDue(api: Api, folder: Folder, { versions }: Reads): Promise<readonly string[]> {
  if (versions.size === 0) return [];
  const name = `${NAME_PREFIX}mark-due-${api.randomId()}`;
  const policy = [
    `path ${JSON.stringify(`${valuesPath(folder)}*`)} { capabilities = ["read"] }`,
    `path "${REVOKE_SELF}" { capabilities = ["update"] }`,
  ].join("\n");
  await write(api, policyPath(name), { policy, ttl: HELPER_TTL, cas: -1 });
  try {
    const body = { policies: [name], no_default_policy: true, display_name: "mark-due", ttl: HELPER_TTL };
    const { auth } = await write(api, "auth/token/create-orphan", body);
    if (!auth) throw new SharingError("The server has created no token.");
    const token = auth.client_token;
    try {
      await repeatReads(api, token, versions);
      const { data } = await write<Report>(api, `sys/offboard/${auth.accessor}`, { since: HELPER_TTL });
      const due = (data?.secrets ?? []).filter(({ state }) => state === "due").map(({ path }) => path);
      if (data?.verdict.answer === "yes" || due.length >= versions.size) return due;
      const reasons = data?.verdict.reasons.join("; ");
      throw new SharingError(
        `${due.length} of ${versions.size} secrets are marked, and the rest is unknown: ${reasons}.`,
      );
    } catch (error) {
      // The token may be revoked already. The first error is the one that the operator needs.
      await api.send({ operation: "update", path: REVOKE_SELF, body: {}, token }).catch(() => undefined);
      throw error;
    }
  } finally {
    await remove(api, policyPath(name));
  }
}

async function repeatReads(api: Api, token: string, versions: Reads["versions"]): Promise<void> {
  const repeat = (path: string, version: number): Promise<unknown> =>
    api.send({ operation: "read", path, query: version > 0 ? { version: String(version) } : {}, token, wrapTtl: "1s" });
  // If a version is gone, the current one may still have its values.
  for (const [path, numbers] of versions)
    for (const number of numbers) if (!(await repeat(path, number))) await repeat(path, 0);
}
