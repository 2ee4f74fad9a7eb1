/** Asks the server which secrets of a folder a former recipient knows, and has it mark them as due. */
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import { type Api, hasStatus, orDenied, read, reasonOf, write } from "../api.ts";
import { tokenName } from "./applications.ts";
import { membersOf } from "./directory.ts";
import { type Folder, valuesPath } from "./folder.ts";
import { listShares, type Recipient } from "./share.ts";

export interface Reads {
  /** The secrets that still have a value which the recipient has read or written in the folder, also outside of it. */
  readonly names: readonly string[];
  /** Their API paths. */
  readonly paths: readonly string[];
  /** The request that marks them, and the known values of earlier versions and of the trash. Undefined if there are none. */
  readonly marking?: { readonly path: string; readonly clients: readonly string[] };
  /** Set if the token could not search at all, so that empty lists mean nothing. */
  readonly isUnsearched?: true;
  /** Answers whether the search was complete. It has no part in the verdict on the access. */
  readonly verdict: Verdict;
}

interface Request {
  readonly client: string;
  readonly entity_id: string;
  readonly person: string;
  readonly person_id: string;
  readonly role: string;
  readonly token: string;
}

interface Marked {
  readonly due: readonly string[];
  readonly names: readonly string[];
  readonly further: number;
  readonly verdict: Verdict;
}

/** For a `marking` without `names`. */
export const EARLIER_VALUES =
  "Earlier or deleted versions have known values, which a rollback or a restore would bring back.";

const REQUESTS_MAX = "10000";
const NAMES_MAX = 20;

/** For a group, its present members count. */
export async function readsBy(api: Api, folder: Folder, recipient: Recipient): Promise<Reads> {
  const gaps = new Set<string>();
  const clients = await clientsOf(api, folder, recipient, gaps);
  const marking = { path: `sys/expiring/mark/${valuesPath(folder)}*`, clients };
  const planned = clients.length === 0 ? undefined : write<Marked>(api, marking.path, { clients, plan: true });
  const reply = await planned?.catch(async (error: unknown) => {
    if (hasStatus(error, 403)) gaps.add(`this token needs update on ${marking.path}`);
    else if (hasStatus(error, 400)) gaps.add(await refusalOfSearch(api, folder, error));
    else throw error;
  });
  const { due: paths = [], names = [], further = 0, verdict } = reply?.data ?? {};
  for (const reason of verdict === undefined || verdict.answer === "yes" ? [] : verdict.reasons) gaps.add(reason);
  return {
    names,
    paths,
    ...(paths.length + further > 0 && { marking }),
    ...(reply === undefined && gaps.size > 0 && { isUnsearched: true }),
    verdict: verdictOf({ doubts: [...gaps] }),
  };
}

/** A server of 0.7.0 ignores `clients`, and so gives a reason that does not apply. */
async function refusalOfSearch(api: Api, folder: Folder, error: unknown): Promise<string> {
  const { credentials } = await listShares(api, folder.path);
  if (credentials === undefined) return "the server is of an earlier release, which cannot make this search";
  return `the server has refused the search: ${reasonOf(error)}`;
}

/** Returns the paths of the secrets that are due now. */
export async function markDue(api: Api, { marking }: Reads): Promise<readonly string[]> {
  return (marking && (await write<Marked>(api, marking.path, { clients: marking.clients })).data?.due) ?? [];
}

/** Returns the names by which the server finds the recipient's requests. Adds to `gaps` whom they may leave out. */
async function clientsOf(api: Api, folder: Folder, recipient: Recipient, gaps: Set<string>): Promise<string[]> {
  if (recipient.kind === "person") return [recipient.id];
  const members = await membersOf(api, recipient).catch(orDenied);
  if (members === undefined || recipient.kind === "policy") gaps.add("this token cannot tell who has had the share");
  const requests = await searchTrail(api, valuesPath(folder), gaps);
  if (recipient.kind === "application") {
    // The further roles of an application have a suffix after its name.
    const isOwn = (role: string): boolean => role.split("/role/").at(-1)?.split(".")[0] === recipient.name;
    const names = requests.flatMap(({ client, role, token }) => {
      if (client === tokenName(recipient.name)) return token;
      return isOwn(role) ? role : [];
    });
    return [...new Set(names)];
  }
  const people = new Set(members?.people);
  const others = requests.filter(
    ({ entity_id: id, person_id: personId }) => id && !people.has(id) && !people.has(personId),
  );
  if (recipient.kind === "group" && others.length > 0) {
    const names = listed(others.map(({ person, client }) => person || client));
    gaps.add(`former members are not known, and these others have read or written here: ${names}`);
  }
  return [...people];
}

/** Returns the last request of each token. Adds to `gaps` why the result may be incomplete. */
async function searchTrail(api: Api, path: string, gaps: Set<string>): Promise<readonly Request[]> {
  const query = { path, readers: "true", who_knows: "true", limit: REQUESTS_MAX };
  const found = await read<{ requests: readonly Request[]; verdict: Verdict }>(api, "sys/audit-search", query).catch(
    orDenied,
  );
  if (found === undefined) {
    gaps.add("the audit trail: this token needs read and sudo on sys/audit-tail");
    return [];
  }
  for (const reason of found.verdict.answer === "yes" ? [] : found.verdict.reasons) gaps.add(reason);
  return found.requests;
}

function listed(names: readonly string[]): string {
  const all = [...new Set(names)].sort();
  return all.slice(0, NAMES_MAX).join(", ") + (all.length > NAMES_MAX ? ` and ${all.length - NAMES_MAX} more` : "");
}
