/** The ways in which the source's clients get policies: by a login, by an entity or an external group, or by both. */
import type { AccessModel } from "./access-model.ts";
import { type Inventory, mountPathOf } from "./inventory.ts";
import type { Item } from "./kind.ts";
import { AUTH_MOUNTS, ENTITIES } from "./system-kinds.ts";

/** An alias, with the entity or the external group that it belongs to. */
export interface Member {
  readonly principal: Item;
  readonly alias: Item;
}

/** Each of the members can use each of the logins. The pairs are too many to list: 300 roles and 5,000 entities make 1.5 million. */
export interface Meeting {
  readonly logins: readonly Item[];
  readonly members: readonly Member[];
}

/** Returns one meeting for the shared roles of each auth method, and one for each user or AppRole that has an entity. */
export function meetingsOf(source: AccessModel, from: Inventory): readonly Meeting[] {
  const all = loginsOf(from);
  const mounts = new Map(source.all(AUTH_MOUNTS).map((mount) => [mount.id, mountPathOf(mount)]));
  const personal = all.filter((login) => ownerOf(login) !== undefined);
  const owned = new Map(personal.map((login) => [login.mount + ownerOf(login), [login]]));
  const shared = Map.groupBy(
    all.filter((login) => ownerOf(login) === undefined),
    ({ mount }) => mount,
  );
  const members = source
    .principals()
    .flatMap((principal) => source.aliasesOf(principal).map((alias) => ({ principal, alias })));
  const byLogins = Map.groupBy(members, ({ principal, alias: { body } }) => {
    const mount = mounts.get(String(body["mount_accessor"])) ?? "";
    const own = principal.kind === ENTITIES ? owned.get(mount + String(body["name"]).toLowerCase()) : undefined;
    return own ?? shared.get(mount);
  });
  return [...byLogins].flatMap(([logins, some]) => (logins === undefined ? [] : { logins, members: some }));
}

/** Returns the roles and users, and the settings of the directories that give policies. */
export function loginsOf({ items }: Inventory): readonly Item[] {
  return [...items.values()].filter(({ kind }) => kind.stage === "login");
}

/** The name of the only alias that logs in with a user or an AppRole. */
function ownerOf({ kind, name, body }: Item): string | undefined {
  return (
    kind.path === "users/" ? name : body["secret_id_ttl"] === undefined ? undefined : String(body["role_id"])
  )?.toLowerCase();
}
