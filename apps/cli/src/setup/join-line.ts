/** A join line: a join token that also unseals its node, behind the facts that a new machine needs before it can start. */
import { hash } from "node:crypto";
import { dirname } from "node:path";
import { decodeJoinToken } from "@strongroom/cluster";
import { LocalError } from "../errors.ts";
import type { ServerApi } from "../http/server-api.ts";
import { joinToken, read } from "./cluster-calls.ts";
import type { SealChoice } from "./node-config.ts";

export interface JoinLine {
  readonly token: string;
  /** The folders to which each node writes audit records and backups. */
  readonly folders: readonly string[];
  /** It has no secret. Undefined if custodians unseal the cluster. */
  readonly seal: SealChoice | undefined;
}

export const JOIN_TTL_FLAG = {
  "join-ttl": { kind: "string", value: "DURATION", help: "Lifetime of a join line, at most 10m.", default: "10m" },
} as const;

const PREFIX = "srsetup.";
const SCHEDULES = "sys/storage/raft/snapshot-auto/config";

/** `api` needs sudo. */
export async function createJoinLine(
  api: ServerApi,
  { ttl, seal }: { readonly ttl: string | undefined; readonly seal: SealChoice | undefined },
): Promise<{ readonly line: string; readonly expiration: string }> {
  const facts = Buffer.from(JSON.stringify({ folders: await foldersOf(api), seal })).toString("base64url");
  const { token, expiration } = await joinToken(api, { open: true, ttl: ttl ?? JOIN_TTL_FLAG["join-ttl"].default });
  return { line: `${PREFIX}${facts}.${checksumOf(facts)}.${token}`, expiration };
}

/** Throws `LocalError` or `JoinTokenError`; neither quotes the text. */
export function parseJoinLine(text: string): JoinLine {
  const [name, facts, checksum, ...rest] = text.replaceAll(/\s/g, "").split(".");
  const token = rest.join(".");
  if (`${name}.` !== PREFIX || facts === undefined)
    throw new LocalError(
      `A join line begins with "${PREFIX}". An administrator gets one with: strongroom setup join-line`,
    );
  const damaged = new LocalError("The join line is incomplete or mistyped. Copy it again.");
  if (checksum !== checksumOf(facts)) throw damaged;
  let parsed: { readonly folders?: unknown; readonly seal?: Partial<SealChoice> };
  try {
    parsed = { ...(JSON.parse(Buffer.from(facts, "base64url").toString()) as object) };
    decodeJoinToken(token);
  } catch {
    throw damaged;
  }
  const { folders, seal } = parsed;
  const isText = (value: unknown): value is string => typeof value === "string";
  if (!Array.isArray(folders) || !folders.every((folder) => isText(folder) && folder.startsWith("/"))) throw damaged;
  if (seal === undefined) return { token, folders: folders as string[], seal };
  const { type, settings } = { ...seal };
  if (
    !isText(type) ||
    !settings ||
    !Object.entries(settings).every(([key, value]) => /^\w+$/.test(key) && isText(value))
  )
    throw damaged;
  return { token, folders: folders as string[], seal: { type, settings } };
}

/** The token has a checksum of its own. */
function checksumOf(facts: string): string {
  return hash("sha256", facts).slice(0, 8);
}

async function foldersOf(api: ServerApi): Promise<readonly string[]> {
  type Device = { readonly options?: { readonly file_path?: string } | null };
  const devices = Object.values((await read(api, "sys/audit")) ?? {}) as readonly Device[];
  const folders = devices.map(({ options }) => dirname(options?.file_path ?? ""));
  const { json } = await api.call({ method: "LIST", path: SCHEDULES }, [404]);
  for (const name of (json?.data?.["keys"] ?? []) as readonly string[]) {
    const schedule = await read(api, `${SCHEDULES}/${name}`);
    if (schedule?.["storage_type"] === "local") folders.push(String(schedule["path_prefix"]));
  }
  return [...new Set(folders.filter((folder) => folder.startsWith("/")))];
}
