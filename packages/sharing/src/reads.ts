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
  readonly client: string;
  readonly entity_id: string;
  readonly person: string;
  readonly person_id: string;
  readonly role: string;
  readonly path: string;
  readonly version: number;
  readonly result: string;
}

interface Found {
  readonly requests: readonly Request[];
  readonly sources?: readonly Record<"path" | "via", string>[];
  /** An item without paths concerns all readers. A member of release 0.5.0 ignores the question. */
  readonly untraced?: readonly { kind: keyof typeof DOUBTS; name: string; paths: readonly string[] }[];
}

const DOUBTS = {
  move: "these secrets were read and may have been moved, and are not found at their new paths",
  copy: "these secrets were read, and were copied or may be copies",
  reference: "references of these secrets have ended or fail, and both sides may have a value that was read",
  unmount: "secrets may have been moved, copied or referenced from or to these disabled engines",
  import: "secrets were imported, and the reads at their source are unknown",
};
const REQUESTS_MAX = "10000";
const NAMES_MAX = 20;

/** Searches the audit trail. For a group, the reads of its present members count. */
export async function readsBy(api: Api, folder: Folder, recipient: Recipient): Promise<Reads> {
  const doubts = new Set<string>();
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
  const path = valuesPath(folder);
  const search = (query: Readonly<Record<string, string>>) => searchTrail(api, { path, ...query }, doubts);
  const own = recipient.kind === "person" && { client: recipient.id };
  const { requests: readers } = await search({ readers: "true" });
  const last = readers.filter(isTheirs);
  // The last read of a token may be that of an old version, after it has read the current one.
  const earlier = last.length > 0 && folder.hasVersions ? (await search({ ...own, operations: "read" })).requests : [];
  const others = readers.filter((each) => recipient.kind === "group" && each.entity_id !== "" && !isTheirs(each));
  if (others.length > 0) {
    const names = listed(others.map(({ person, client }) => person || client));
    doubts.add(`former members are not known, and these others have read here: ${names}`);
  }
  const { requests, untraced = [], sources = [] } = await search({ ...own, readers: "true", untraced: "true" });
  const theirs = new Set(requests.filter(isTheirs).map((each) => each.path));
  for (const [kind, some] of Map.groupBy(untraced, (each) => each.kind)) {
    const names = some.flatMap(({ name, paths }) => (paths.length === 0 ? name : paths.filter((at) => theirs.has(at))));
    if (names.length > 0) doubts.add(kind === "import" ? DOUBTS.import : `${DOUBTS[kind]}: ${listed(names)}`);
  }
  const all = [...last, ...earlier.filter(isTheirs).filter(({ result }) => result === "ok" || result === "wrapped")];
  const followed = sources.filter((each) => theirs.has(each.via)).map((each) => ({ ...each, version: 0 }));
  const byPath = Map.groupBy([...all, ...followed], (each) => each.path);
  return {
    names: [...byPath.keys()].map((at) => folder.path + at.slice(path.length)).sort(),
    versions: new Map([...byPath].map(([at, reads]) => [at, new Set(reads.map(({ version }) => version))])),
    verdict: verdictOf({ doubts: [...doubts] }),
  };
}

/** Adds to `doubts` why the result may be incomplete. */
async function searchTrail(api: Api, query: Readonly<Record<string, string>>, doubts: Set<string>): Promise<Found> {
  const found = await read<Found & { next: string; verdict: Verdict }>(api, "sys/audit-search", {
    ...query,
    limit: REQUESTS_MAX,
  }).catch(orDenied);
  if (found === undefined) {
    doubts.add("this token needs read and sudo on sys/audit-tail");
    return { requests: [] };
  }
  for (const reason of found.verdict.answer === "yes" ? [] : found.verdict.reasons) doubts.add(reason);
  if (query["untraced"] && found.untraced === undefined)
    doubts.add("the server does not search for reads of moved, copied or imported secrets: upgrade all members");
  if (found.next !== "") doubts.add(`only the first ${REQUESTS_MAX} requests for ${query["path"]} were examined`);
  return found;
}

function listed(names: readonly string[]): string {
  const all = [...new Set(names)].sort();
  return all.slice(0, NAMES_MAX).join(", ") + (all.length > NAMES_MAX ? ` and ${all.length - NAMES_MAX} more` : "");
}
