/** Finds the secrets of a folder that a former recipient has read, and says what the audit trail cannot show. */
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import { type Api, orDenied, read } from "../api.ts";
import { tokenName } from "./applications.ts";
import { membersOf } from "./directory.ts";
import { type Folder, valuesPath } from "./folder.ts";
import type { Recipient } from "./share.ts";

export interface Reads {
  readonly names: readonly string[];
  /** The versions that were read, by the present API path of the secret. 0 stands for an unknown one. */
  readonly versions: ReadonlyMap<string, ReadonlySet<number>>;
  /** Answers whether the search was complete. It has no part in the verdict on the access. */
  readonly verdict: Verdict;
}

interface Request {
  readonly client: string;
  readonly entity_id: string;
  readonly person: string;
  readonly person_id: string;
  /** The maker of an application has held its token, and so may have made the request. */
  readonly maker_id?: string;
  readonly role: string;
  readonly path: string;
  /** The secrets of the folder that have the value now, if it was moved or copied. */
  readonly present_paths?: readonly string[];
  /** Set if the request has read a follower. Its version is then the follower's. */
  readonly via?: string;
  readonly version: number;
  readonly result: string;
}

const REQUESTS_MAX = "10000";
const NAMES_MAX = 20;

/** The server's search follows moves, copies and references. For a group, the reads of its present members count. */
export async function readsBy(api: Api, folder: Folder, recipient: Recipient): Promise<Reads> {
  const gaps = new Set<string>();
  const members = await membersOf(api, recipient).catch(orDenied);
  if (members === undefined || recipient.kind === "policy") gaps.add("this token cannot tell who has had the share");
  const entity =
    recipient.kind === "person"
      ? await read<{ merged_entity_ids: string[] | null }>(api, `identity/entity/id/${recipient.id}`).catch(orDenied)
      : undefined;
  const people = new Set([...(members?.people ?? []), ...(entity?.merged_entity_ids ?? [])]);
  // The further roles of an application have a number after its name.
  const isTheirs = ({ client, entity_id, person_id, maker_id = "", role }: Request): boolean =>
    recipient.kind === "application"
      ? client === tokenName(recipient.name) ||
        [role, role.replace(/\.\d+$/, "")].some((each) => each.endsWith(`/role/${recipient.name}`))
      : people.has(entity_id) || people.has(person_id) || people.has(maker_id);
  const path = valuesPath(folder);
  const readers = await searchTrail(api, { path, readers: "true" }, gaps);
  const last = readers.filter(isTheirs);
  // The last read of a token may be that of an old version, or of another secret that has taken the path since.
  const own = recipient.kind === "person" && { client: recipient.id };
  const earlier = last.length > 0 ? await searchTrail(api, { path, ...own, operations: "read" }, gaps) : [];
  const others = readers.filter((each) => recipient.kind === "group" && each.entity_id !== "" && !isTheirs(each));
  if (others.length > 0) {
    const names = listed(others.map(({ person, client }) => person || client));
    gaps.add(`former members are not known, and these others have read here: ${names}`);
  }
  const all = [...last, ...earlier.filter(isTheirs).filter(({ result }) => result === "ok" || result === "wrapped")];
  const places = all.flatMap(({ path: at, present_paths: paths = [at], via, version }) =>
    paths.map((each) => ({ path: each, version: via ? 0 : version })),
  );
  const byPath = Map.groupBy(places, (each) => each.path);
  return {
    names: [...byPath.keys()].map((at) => folder.path + at.slice(path.length)).sort(),
    versions: new Map([...byPath].map(([at, reads]) => [at, new Set(reads.map(({ version }) => version))])),
    verdict: verdictOf({ doubts: [...gaps] }),
  };
}

/** Adds to `gaps` why the result may be incomplete. */
async function searchTrail(
  api: Api,
  query: Readonly<Record<string, string>>,
  gaps: Set<string>,
): Promise<readonly Request[]> {
  const found = await read<{ requests: readonly Request[]; next: string; verdict: Verdict }>(api, "sys/audit-search", {
    ...query,
    limit: REQUESTS_MAX,
  }).catch(orDenied);
  if (found === undefined) {
    gaps.add("this token needs read and sudo on sys/audit-tail");
    return [];
  }
  for (const reason of found.verdict.answer === "yes" ? [] : found.verdict.reasons) gaps.add(reason);
  if (found.next !== "") gaps.add(`only the first ${REQUESTS_MAX} requests for ${query["path"]} were examined`);
  return found.requests;
}

function listed(names: readonly string[]): string {
  const all = [...new Set(names)].sort();
  return all.slice(0, NAMES_MAX).join(", ") + (all.length > NAMES_MAX ? ` and ${all.length - NAMES_MAX} more` : "");
}
