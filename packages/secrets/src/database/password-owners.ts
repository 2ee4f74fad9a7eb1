/**
 * A password has one owner: a static role, or the connections that log in with it. A second owner would replace it, and leave
 * the first with a dead one. Finding the owners takes a listing, which a transaction that writes cannot make. So a request
 * looks for them beforehand, and the row `owners/HASH` of the username tells whether another request has added one since.
 */
import { createHash } from "node:crypto";
import { JsonRow, type LogicalStorage, type PrepareContext, type RequestContext, refused } from "@strongroom/logical";
import { toHex } from "@strongroom/runtime";
import { usersOf } from "./alternate-user.ts";
import { accountOf, isSameAccount } from "./connection-account.ts";
import { CONNECTIONS, type ConnectionRow } from "./connection-row.ts";
import type { Account } from "./driver.ts";
import { STATIC_ROLES, type StaticRoleRow } from "./static-role-row.ts";

/** The row that a request is about to write. */
type Wanted = { readonly name: string } & ({ readonly connection: ConnectionRow } | { readonly role: StaticRoleRow });

interface Owner {
  readonly name: string;
  /** The kind of a static role's credential. Undefined for a connection. */
  readonly type?: string;
  readonly account: Account;
}

export const OWNERS_FOLDER = "owners/";

const OWNER = new JsonRow<{ readonly revision: string }>("the row of a password's owner", { format: 1 });

/** Refuses a change that gives a password a second owner. Returns the revision for `addOwner`. Throws `LogicalError`. */
export async function checkOwners(
  storage: PrepareContext["storage"],
  wanted: Wanted,
  usernames: readonly string[],
): Promise<string> {
  const revision = revisionOf(storage, usernames);
  const connections = new Map(await CONNECTIONS.all(storage));
  const roles = new Map(await STATIC_ROLES.all(storage));
  // A conflict that is stored already does not prevent other changes.
  const known = new Set(conflictsOf(connections, roles).map(({ pair }) => pair));
  if ("role" in wanted) roles.delete(wanted.name);
  if ("role" in wanted) roles.set(wanted.name, wanted.role);
  else connections.set(wanted.name, wanted.connection);
  const conflict = conflictsOf(connections, roles).find(({ pair }) => !known.has(pair));
  if (conflict !== undefined) throw refused(conflict.message);
  return revision;
}

/**
 * Records a new owner of the usernames' passwords. Returns false if one of them has got another owner since
 * `checkOwners` returned `revision`.
 */
export function addOwner(
  { storage, entropy }: Pick<RequestContext, "storage" | "entropy">,
  usernames: readonly string[],
  revision: string | undefined,
): boolean {
  if (revision !== revisionOf(storage, usernames)) return false;
  for (const username of usernames) OWNER.write(storage, pathOf(username), { revision: toHex(entropy.bytes(8)) });
  return true;
}

export function removeOwner(storage: LogicalStorage, username: string): void {
  storage.delete(pathOf(username));
}

function conflictsOf(
  connections: ReadonlyMap<string, ConnectionRow>,
  roles: ReadonlyMap<string, StaticRoleRow>,
): readonly { readonly pair: string; readonly message: string }[] {
  const owners: Owner[] = [...connections].map(([name, row]) => ({ name, account: accountOf(row) }));
  for (const [name, role] of roles) {
    const row = connections.get(role.connection);
    if (row === undefined) continue;
    for (const user of usersOf(role)) owners.push({ name, type: role.credential.type, account: accountOf(row, user) });
  }
  return [...Map.groupBy(owners, ({ account }) => account.username).values()].flatMap((namesakes) =>
    namesakes.flatMap((role, i) => {
      if (role.type === undefined) return [];
      const isRival = ({ type = "password", account }: Owner): boolean =>
        type === role.type && isSameAccount(account, role.account);
      return namesakes
        .slice(0, i)
        .filter(isRival)
        .map((other) => ({
          pair: [...[other.name, role.name].toSorted(), role.account.username].join("/"),
          message: describe(role, other),
        }));
    }),
  );
}

function describe({ name, account }: Owner, other: Owner): string {
  const start = `the static role ${JSON.stringify(name)} cannot rotate the user ${JSON.stringify(account.username)}`;
  if (other.type !== undefined && other.name === name)
    return `${start} twice: the database reads both names as that one`;
  return other.type === undefined
    ? `${start}, which the connection ${JSON.stringify(other.name)} logs in as: use rotate-root/${other.name}, or another user`
    : `${start}, which the static role ${JSON.stringify(other.name)} rotates: a password has one owner`;
}

function revisionOf(storage: Pick<LogicalStorage, "get">, usernames: readonly string[]): string {
  return usernames.map((username) => OWNER.read(storage, pathOf(username))?.revision ?? "").join();
}

function pathOf(username: string): string {
  return OWNERS_FOLDER + createHash("sha256").update(username).digest("hex");
}
