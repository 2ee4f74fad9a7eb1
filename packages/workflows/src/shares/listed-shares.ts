/** Lists the shares of a folder, each with its effective expiry and the paths that policies deny its holder. */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { type Api, orDenied } from "../api.ts";
import type { Holder, NamedHolder } from "../responses.ts";
import { holdersOf, roleAmong } from "./credentials.ts";
import { loginName } from "./directory.ts";
import { type Folder, valuesPath } from "./folder.ts";
import { loginMounts } from "./recipients.ts";
import { givesAccess, type Listing, type Recipient, type Role, type StoredShare } from "./share.ts";

export interface ListedShare extends Recipient {
  readonly role: Role;
  /** The folder itself, or one above or below it. */
  readonly folder: string;
  /** How an application logs in: `token`, or the path of its auth method. */
  readonly method: string | undefined;
  /** A time in RFC 3339, `never`, or `over` if the share has ended. */
  readonly end: string;
  /** True if the holder cannot read any secret of the share in the listed folder. */
  readonly denied: boolean;
  /** The patterns of the secrets that a policy denies the holder, such as `secret/shop/prod/*`. */
  readonly except: readonly string[];
}

/** A holder in the answer of `who-can` about the folder. */
interface Reader extends Omit<Holder, "rules"> {
  readonly rules: readonly { readonly share?: { readonly id: string } }[];
  readonly writes: boolean;
}

/** `found` is undefined if the token may not ask `who-can`. */
export async function listedShares(
  api: Api,
  folder: Folder,
  shares: readonly StoredShare[],
  found: readonly Reader[] | undefined,
): Promise<readonly ListedShare[]> {
  const giving = shares.filter(givesAccess);
  const readers = found?.filter(({ writes, namespace }) => !writes && namespace === "");
  const hasPeople = readers !== undefined && giving.some(({ to }) => to.kind === "person");
  const userMounts = hasPeople ? await mountsWithUsers(api) : [];
  const holding = new Map<string, readonly NamedHolder[] | undefined>();
  for (const { to, state } of readers ? giving : []) {
    if (to.kind === "policy" && state === "enabled" && !holding.has(to.id))
      holding.set(to.id, await holdersOf(api, to.id).catch(orDenied));
  }
  return giving.map(({ to, role, folder: at, end, state }) => {
    const holders = (found ?? []).filter(({ rules }) => rules.some(({ share }) => share?.id === to.id));
    // A proposer is no reader, so `who-can` may say nothing about it.
    const reads = role !== "proposer";
    const isKnownApplication = to.kind === "application" && found !== undefined && (reads || holders.length > 0);
    const method = isKnownApplication
      ? (roleAmong(holders)?.slice("auth/".length).split("/role/")[0] ?? "token")
      : undefined;
    // An application's tokens expire, or end with the offboarding of their maker.
    const isOver = state === "deleted" || (isKnownApplication && holders.length === 0);
    const ways =
      reads && readers && state === "enabled"
        ? waysOf(to, readers, { userMounts, holders: holding.get(to.id) })
        : undefined;
    const scope = at.length > folder.path.length ? at : folder.path;
    const limits = ways ? limitsOf({ ...folder, path: scope }, ways) : { denied: false, except: [] };
    return { ...to, role, folder: at, method, end: isOver ? "over" : end || "never", ...limits };
  });
}

/** Describes a share's role and exceptions, such as `editor, except secret/shop/prod/*`. */
export function roleText({ role, denied, except }: ListedShare): string {
  if (denied) return `${role}, but denied`;
  return except.length === 0 ? role : `${role}, except ${except.join(", ")}`;
}

/** Returns notes on disabled or deleted holders. */
export function listingNotes(listing: Listing): readonly string[] {
  return listing.shares.flatMap(absenceOf);
}

function absenceOf({ folder, role, to, state }: StoredShare): readonly string[] {
  if (state === "enabled") return [];
  const effect = role === "approver" ? `approves no change in ${folder}` : `gets nothing from the share of ${folder}`;
  return [`The ${to.kind} ${to.label ?? to.name} is ${state}, and ${effect}.`];
}

/**
 * Returns the entries of `readers` that belong to a recipient. Returns undefined for a policy without known `holders`, and for an
 * application, which has no other policy.
 */
function waysOf(
  to: Recipient,
  readers: readonly Reader[],
  {
    userMounts,
    holders = [],
  }: { readonly userMounts: readonly string[]; readonly holders: readonly NamedHolder[] | undefined },
): readonly Reader[] | undefined {
  if (to.kind === "policy" || to.kind === "application") {
    const keys = new Set(holders.map(({ kind, id }) => `${kind} ${id}`));
    return keys.size === 0 ? undefined : readers.filter(({ kind, id }) => keys.has(`${kind} ${id}`));
  }
  const own = readers.filter(({ kind, id }) => id === to.id && kind === (to.kind === "person" ? "entity" : "group"));
  const logins = (own[0]?.logins ?? []).map((login) => login.toLowerCase());
  const users = logins.map((login) =>
    userMounts.flatMap((mount) => {
      const start = loginName(mount, "");
      return login.startsWith(start) ? `${mount}users/${login.slice(start.length)}` : [];
    }),
  );
  // A stored user adds its own policies to each login, and these can deny what the entity has.
  if (users.length === 0 || users.some(({ length }) => length === 0)) return own;
  return readers.filter(({ kind, id, logins: theirs = [] }) =>
    kind === "role" ? users.flat().includes(id) : kind !== "entity" && logins.includes(theirs[0]?.toLowerCase() ?? ""),
  );
}

/** Reports a path as denied only if none of the recipient's logins can read it. */
function limitsOf(scope: Folder, ways: readonly Reader[]): Pick<ListedShare, "denied" | "except"> {
  const [start, root] = [valuesPath(scope), valuesPath({ ...scope, path: scope.mount })];
  const meets = (pattern: string): boolean =>
    pattern.startsWith(start) || (/[*+]/.test(pattern) && start.startsWith(pattern.replace(/[*+].*/s, "")));
  const open = ways.filter(({ reaches = [] }) => reaches.some(meets));
  const except = (open[0]?.except ?? []).filter(
    (each) => meets(each) && open.every((way) => way.except?.includes(each)),
  );
  const covers = (pattern: string): boolean => pattern.endsWith("*") && start.startsWith(pattern.slice(0, -1));
  const isReachedInside = open.some(({ reaches = [] }) => reaches.some((each) => each.startsWith(start)));
  if (open.length === 0 || (except.some(covers) && !isReachedInside)) return { denied: true, except: [] };
  return { denied: false, except: except.map((each) => scope.mount + each.slice(root.length)) };
}

async function mountsWithUsers(api: Api): Promise<readonly string[]> {
  const mounts = (await loginMounts(api).catch(orDenied)) ?? [];
  return mounts
    .filter(({ type }) => backendOf(CATALOGUE, { category: "auth", type })?.users === "stored")
    .map(({ path }) => path);
}
