/** Finds the secrets of a folder that a former recipient has read, and says what the audit trail cannot show. */
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import { type Api, orDenied, read } from "./api.ts";
import { tokenName } from "./applications.ts";
import { membersOf } from "./directory.ts";
import { type Folder, valuesPath } from "./folder.ts";
import type { Recipient } from "./share.ts";

export interface Reads {
  readonly names: readonly string[];
  /** The versions that were read, by the API path of the secret. 0 stands for an unknown one. */
  readonly versions: ReadonlyMap<string, ReadonlySet<number>>;
  /** Answers whether these are all. */
  readonly verdict: Verdict;
}

interface Request {
  readonly time: string;
  readonly client: string;
  readonly entity_id: string;
  readonly person: string;
  readonly person_id: string;
  readonly role: string;
  readonly path: string;
  readonly version: number;
  readonly result: string;
}

type Search = (query: Readonly<Record<string, string>>) => Promise<readonly Request[]>;

const REQUESTS_MAX = "10000";
const NAMES_MAX = 20;

/** Searches the audit trail. For a group, the reads of its present members count. */
export async function readsBy(api: Api, folder: Folder, recipient: Recipient): Promise<Reads> {
  const doubts = new Set<string>();
  const search: Search = (query) => searchTrail(api, query, doubts);
  const members = await membersOf(api, recipient).catch(orDenied);
  if (members === undefined || recipient.kind === "policy") doubts.add("this token cannot tell who has had the share");
  const entity =
    recipient.kind === "person"
      ? await read<{ merged_entity_ids: string[] | null }>(api, `identity/entity/id/${recipient.id}`).catch(orDenied)
      : undefined;
  const people = new Set([...(members?.people ?? []), ...(entity?.merged_entity_ids ?? [])]);
  const isTheirs = ({ client, entity_id, person_id, role }: Request): boolean =>
    recipient.kind === "application"
      ? client === tokenName(recipient.name) || role.endsWith(`/role/${recipient.name}`)
      : people.has(entity_id) || people.has(person_id);
  const searchTheirs: Search = async (query) =>
    (await search({ ...query, ...(recipient.kind === "person" && { client: recipient.id }) })).filter(isTheirs);
  const path = valuesPath(folder);
  const readers = await search({ path, readers: "true" });
  const last = readers.filter(isTheirs);
  // The last read of a token may be that of an old version, after it has read the current one.
  const earlier = last.length > 0 && folder.hasVersions ? await searchTheirs({ path, operations: "read" }) : [];
  const others = readers.filter((each) => recipient.kind === "group" && each.entity_id !== "" && !isTheirs(each));
  if (others.length > 0) {
    const names = listed(others.map(({ person, client }) => person || client));
    doubts.add(`former members are not known, and these others have read here: ${names}`);
  }
  const { moved, copied } = await transferred(path, search, searchTheirs);
  if (moved.length > 0)
    doubts.add(`these secrets were read and then moved, and are not found at their new paths: ${listed(moved)}`);
  if (copied.length > 0) doubts.add(`these secrets were read, and were copied or may be copies: ${listed(copied)}`);
  if (await hasImports(folder, search)) doubts.add("secrets were imported, and the reads at their source are unknown");
  const all = [...last, ...earlier.filter(({ result }) => result === "ok" || result === "wrapped")];
  const byPath = Map.groupBy(all, (each) => each.path);
  return {
    names: [...byPath.keys()].map((at) => folder.path + at.slice(path.length)).sort(),
    versions: new Map([...byPath].map(([at, reads]) => [at, new Set(reads.map(({ version }) => version))])),
    verdict: verdictOf({ doubts: [...doubts] }),
  };
}

/** Returns the read paths whose values may also be in `folder`. The trail does not show where a move or a copy has led. */
async function transferred(folder: string, search: Search, searchTheirs: Search) {
  const find = async (kind: "move" | "copy") =>
    (await search({ path: `*/${kind}*`, operations: "update" }))
      .filter(({ path, result }) => result === "ok" && `${path}/`.includes(`/${kind}/`))
      .map(({ path, time }) => ({ time, source: path.replace(/\/?$/, "/").replace(`/${kind}/`, "/data/") }));
  const [moves, copies] = [await find("move"), await find("copy")];
  const fromHere = copies.filter(({ source }) => source.startsWith(folder) || folder.startsWith(source));
  const reads = moves.length + copies.length > 0 ? await searchTheirs({ path: "*/data/*", readers: "true" }) : [];
  const isMoved = ({ path, time }: Request): boolean =>
    moves.some((move) => time <= move.time && `${path}/`.startsWith(move.source));
  const isCopied = ({ path, time }: Request): boolean =>
    copies.some(({ source }) => `${path}/`.startsWith(source)) || fromHere.some((copy) => time >= copy.time);
  const pathsOf = (test: typeof isMoved) => reads.filter(test).map(({ path }) => path);
  return { moved: pathsOf(isMoved), copied: pathsOf(isCopied) };
}

async function hasImports({ mount, hasVersions }: Folder, search: Search): Promise<boolean> {
  const has = async (path: string) =>
    (await search({ path, operations: "create,update" })).some(
      (write) => write.result === "ok" && !write.path.startsWith("sys/import-record/gaps/"),
    );
  return (await has("sys/import-record/*")) || (hasVersions && (await has(`${mount}restore/*`)));
}

/** Adds to `doubts` why the result may be incomplete. */
async function searchTrail(
  api: Api,
  query: Readonly<Record<string, string>>,
  doubts: Set<string>,
): Promise<readonly Request[]> {
  const found = await read<{ requests: Request[]; next: string; verdict: Verdict }>(api, "sys/audit-search", {
    ...query,
    limit: REQUESTS_MAX,
  }).catch(orDenied);
  if (found === undefined) {
    doubts.add("this token needs read and sudo on sys/audit-tail");
    return [];
  }
  for (const reason of found.verdict.answer === "yes" ? [] : found.verdict.reasons) doubts.add(reason);
  if (found.next !== "") doubts.add(`only the first ${REQUESTS_MAX} requests for ${query["path"]} were examined`);
  return found.requests;
}

function listed(names: readonly string[]): string {
  const all = [...new Set(names)].sort();
  return all.slice(0, NAMES_MAX).join(", ") + (all.length > NAMES_MAX ? ` and ${all.length - NAMES_MAX} more` : "");
}
