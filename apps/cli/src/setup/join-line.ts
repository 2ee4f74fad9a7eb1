/** A join line: a join token that also unseals its node, behind the facts that a new machine needs before it can start. */
import { hash } from "node:crypto";
import { dirname } from "node:path";
import { decodeJoinToken } from "@strongroom/cluster";
import { LocalError } from "../errors.ts";
import type { ServerApi } from "../http/server-api.ts";
import { joinToken, read, readClusterPlan } from "./cluster-calls.ts";
import { warnOfFile } from "./hand-over.ts";
import type { Machine } from "./machine.ts";
import type { SealChoice } from "./node-config.ts";
import { publicSeal } from "./node-questions.ts";

/** What a cluster expects of each of its machines. */
export interface ClusterNeeds {
  /** The folders to which each node writes audit records and backups. */
  readonly folders: readonly string[];
  readonly auditFiles: readonly string[];
  /** The names that each node's certificate has besides its own. */
  readonly altNames: readonly string[];
}

export interface ScheduleFolder {
  readonly folder: string;
  readonly hasLog: boolean;
}

export interface JoinLine extends ClusterNeeds {
  readonly token: string;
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
  const facts = Buffer.from(JSON.stringify({ ...(await needsOf(api)), seal })).toString("base64url");
  const { token, expiration } = await joinToken(api, { open: true, ttl: ttl ?? JOIN_TTL_FLAG["join-ttl"].default });
  return { line: `${PREFIX}${facts}.${checksumOf(facts)}.${token}`, expiration };
}

/** Creates lines for the other machines of a first one. Returns them as text for the operator, or "". */
export async function joinLinesText(
  { terminal, node: { keyService } }: Machine,
  api: ServerApi,
  { count, ttl }: { readonly count: number; readonly ttl: string | undefined },
): Promise<string> {
  const made = [];
  while (made.length < count) made.push(await createJoinLine(api, { ttl, seal: keyService && publicSeal(keyService) }));
  if (made[0] === undefined) return "";
  warnOfFile(terminal, "the join lines");
  return `
On each other machine, run "strongroom setup -join", and paste one of these lines. Each admits and unseals one node until
${made[0].expiration}, so guard it like the shares. An administrator gets more with "strongroom setup join-line".

${made.map(({ line }) => `  ${line}`).join("\n\n")}
`;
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
  let parsed: { readonly [Name in keyof ClusterNeeds]?: unknown } & { readonly seal?: Partial<SealChoice> };
  try {
    parsed = { ...(JSON.parse(Buffer.from(facts, "base64url").toString()) as object) };
    decodeJoinToken(token);
  } catch {
    throw damaged;
  }
  const { folders, auditFiles, altNames, seal } = parsed;
  const isText = (value: unknown): value is string => typeof value === "string";
  const texts = (list: unknown, start: string): readonly string[] => {
    if (Array.isArray(list) && list.every((each) => isText(each) && each.startsWith(start))) return list;
    throw damaged;
  };
  const needs = { folders: texts(folders, "/"), auditFiles: texts(auditFiles, "/"), altNames: texts(altNames, "") };
  if (seal === undefined) return { token, ...needs, seal };
  const { type, settings } = { ...seal };
  if (
    !isText(type) ||
    !settings ||
    !Object.entries(settings).every(([key, value]) => /^\w+$/.test(key) && isText(value))
  )
    throw damaged;
  return { token, ...needs, seal: { type, settings } };
}

/** The token has a checksum of its own. */
function checksumOf(facts: string): string {
  return hash("sha256", facts).slice(0, 8);
}

/** `api` needs sudo. */
export async function needsOf(api: ServerApi): Promise<ClusterNeeds> {
  type Device = { readonly options?: { readonly file_path?: string } | null };
  const devices = Object.values((await read(api, "sys/audit")) ?? {}) as readonly Device[];
  const auditFiles = devices.map(({ options }) => options?.file_path ?? "").filter((file) => file.startsWith("/"));
  const folders = auditFiles.map((file) => dirname(file));
  for (const { folder } of await scheduleFolders(api)) folders.push(folder);
  const { tls_names: altNames = [] } = await readClusterPlan(api);
  return { folders: [...new Set(folders.filter((folder) => folder.startsWith("/")))], auditFiles, altNames };
}

/** Lists the backup schedules that write to a folder. `api` needs sudo. */
export async function scheduleFolders(api: ServerApi): Promise<readonly ScheduleFolder[]> {
  const folders: ScheduleFolder[] = [];
  const { json } = await api.call({ method: "LIST", path: SCHEDULES }, [404]);
  for (const name of (json?.data?.["keys"] ?? []) as readonly string[]) {
    const schedule = await read(api, `${SCHEDULES}/${name}`);
    if (schedule?.["storage_type"] !== "local") continue;
    folders.push({ folder: String(schedule["path_prefix"]), hasLog: Boolean(schedule["log_window"]) });
  }
  return folders;
}
