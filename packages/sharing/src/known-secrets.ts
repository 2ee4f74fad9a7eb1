/** Finds the secrets of a folder that a former recipient has read, and marks them as due. */
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import { type Api, hasStatus, read, remove, SharingError, write } from "./api.ts";
import { tokenName } from "./applications.ts";
import { Directory } from "./directory.ts";
import { type Folder, valuesPath } from "./folder.ts";
import type { Recipient } from "./share.ts";
import { policyPath } from "./state.ts";

export interface Reads {
  /** The versions that were read, by the API path of the secret. 0 stands for an unknown one. */
  readonly versions: ReadonlyMap<string, ReadonlySet<number>>;
  /** Answers whether these are all. */
  readonly verdict: Verdict;
}

interface Request {
  readonly client: string;
  readonly entity_id: string;
  readonly person_id: string;
  readonly role: string;
  readonly path: string;
  readonly version: number;
}

const READS_MAX = "10000";
const HELPER_TTL = "1h";

/** Searches the audit trail. For a group, the reads of its present members count. */
export async function readsBy(api: Api, folder: Folder, recipient: Recipient): Promise<Reads> {
  const query = { path: valuesPath(folder), readers: "true", limit: READS_MAX };
  const found = await read<{ requests: Request[]; verdict: Verdict }>(api, "sys/audit-search", query).catch(
    (error: unknown) => {
      if (!hasStatus(error, 403)) throw error;
    },
  );
  const { people } = await new Directory(api).membersOf(recipient);
  const isTheirs = ({ client, entity_id, person_id, role }: Request): boolean =>
    recipient.kind === "application"
      ? client === tokenName(recipient.name) || role.endsWith(`/role/${recipient.name}`)
      : people.has(entity_id) || people.has(person_id);
  const byPath = Map.groupBy((found?.requests ?? []).filter(isTheirs), ({ path }) => path);
  return {
    versions: new Map([...byPath].map(([path, reads]) => [path, new Set(reads.map(({ version }) => version))])),
    verdict: found?.verdict ?? verdictOf({ doubts: ["this token needs read and sudo on sys/audit-tail"] }),
  };
}

/**
 * Returns the paths of the secrets that are due now, because they still have a value that was read. The server marks what
 * an offboarded client has read, and the recipient is not to be offboarded. So a token of this function repeats the reads
 * and is offboarded instead. Its responses are wrapped, and no value leaves the server.
 */
export async function markDue(api: Api, folder: Folder, { versions }: Reads): Promise<readonly string[]> {
  if (versions.size === 0) return [];
  const name = `mark-due-${api.randomId()}`;
  const policy = `path ${JSON.stringify(`${valuesPath(folder)}*`)} { capabilities = ["read"] }`;
  await write(api, policyPath(name), { policy, ttl: HELPER_TTL, cas: -1 });
  try {
    const body = { policies: [name], no_default_policy: true, display_name: "mark-due", ttl: HELPER_TTL };
    const { auth } = await write(api, "auth/token/create-orphan", body);
    if (!auth) throw new SharingError("The server has created no token.");
    const repeat = (path: string, version: number): Promise<unknown> =>
      api.send({
        operation: "read",
        path,
        query: version > 0 ? { version: String(version) } : {},
        token: auth.client_token,
        wrapTtl: "1s",
      });
    // If a version is gone, the current one may still have its values.
    for (const [path, numbers] of versions)
      for (const number of numbers) if (!(await repeat(path, number))) await repeat(path, 0);
    const { data } = await write<{ secrets: { path: string }[] }>(api, `sys/offboard/${auth.accessor}`, {
      since: HELPER_TTL,
    });
    return (data?.secrets ?? []).map(({ path }) => path);
  } finally {
    await remove(api, policyPath(name));
  }
}
