/**
 * The administrators that the destination has of its own (ADR 122): the group that `setup` makes, its policy, and its members
 * with their logins. No import changes or deletes these, and none disables or deletes the entity that runs it.
 */
import { LOCAL_ADMINISTRATOR_POLICY } from "@strongroom/policy";
import { policiesOf } from "./access-model.ts";
import { type Inventory, mountPathOf } from "./inventory.ts";
import { type Body, type Item, strings } from "./kind.ts";
import type { ImportRecord } from "./record.ts";
import { command } from "./settings.ts";
import { AUTH_MOUNTS, ENTITIES, ENTITY_ALIASES, GROUPS } from "./system-kinds.ts";

/** Many a Vault has a policy `admin` and a group `admins` of its own, which a move must be able to bring. */
export const ADMINISTRATOR_NAMES = { group: "strongroom-admins", policy: "strongroom-admin" } as const;

/** The names that take their place if the source uses them. A number follows if the source uses these too. */
export const LOCAL_NAMES: Readonly<Record<"group" | "policy", string>> = {
  group: "strongroom-local-admins",
  policy: LOCAL_ADMINISTRATOR_POLICY,
};

/** The token with which the import writes. */
export interface Caller {
  readonly entityId: string | undefined;
  /** The token's own policies, without those of its entity. */
  readonly policies: readonly string[];
}

/** The objects of both servers, and what earlier imports have written. */
export interface Ends {
  readonly from: Inventory;
  readonly to: Inventory;
  readonly record: ImportRecord;
  readonly caller?: Caller | undefined;
}

/** One way in which an administrator logs in. */
export interface AdministratorLogin {
  readonly alias: Item;
  readonly mount: Item;
  /** The user, if the auth method has one of the alias's name. */
  readonly user: Item | undefined;
}

export class Administrators {
  readonly entities: readonly Item[];
  readonly group: Item | undefined;
  readonly policy: Item | undefined;
  readonly logins: readonly AdministratorLogin[];
  readonly #paths: ReadonlySet<string | undefined>;
  readonly #callerId: string | undefined;

  /** What an import has brought is no administrator's own. */
  constructor({ from, to, record, caller }: Ends) {
    const imported = record.sourcePaths();
    const own = [...to.items.values()].filter(({ namespace, path }) => namespace === "" && !imported.has(path));
    const group = own.find(
      ({ kind, body, path }) => kind === GROUPS && isNameOf("group", body["name"]) && !from.items.has(path),
    );
    const granted = group === undefined ? [] : policiesOf(group);
    const memberIds = new Set<unknown>(strings(group?.body["member_entity_ids"]));
    this.entities = own.filter(({ kind, id, path }) => kind === ENTITIES && memberIds.has(id) && !from.items.has(path));
    this.group = group;
    this.policy = own.find(({ name, path }) => granted.includes(path) && isNameOf("policy", name));
    const ids = new Set<unknown>(this.entities.map(({ id }) => id));
    const aliases = own.filter(({ kind, body }) => kind === ENTITY_ALIASES && ids.has(body["canonical_id"]));
    const mounts = [...to.items.values()].filter(({ kind }) => kind === AUTH_MOUNTS);
    this.logins = aliases.flatMap((alias) => {
      const mount = mounts.find(({ id }) => id === alias.body["mount_accessor"]);
      const userPath = mount && `${mountPathOf(mount)}users/${String(alias.body["name"])}`;
      return mount === undefined ? [] : { alias, mount, user: own.find(({ path }) => path === userPath) };
    });
    const objects = [group, this.policy, ...this.entities, ...this.logins.flatMap(({ alias, user }) => [alias, user])];
    this.#paths = new Set(objects.map((item) => item?.path));
    this.#callerId = caller?.entityId;
  }

  /** True for an object of the destination that gives its own administrators their access. */
  owns({ path }: Item): boolean {
    return this.#paths.has(path);
  }

  /** Says why an object of the destination must not get the settings `wanted`. */
  objectionToChange(found: Item, wanted: Body): string | undefined {
    if (this.#isCaller(found) && wanted["disabled"] === true)
      return "you are logged in as this entity, so it is not disabled. Import again as another administrator";
    if (!this.owns(found)) return undefined;
    const mount = this.logins.find(({ alias, user }) => [alias.path, user?.path].includes(found.path))?.mount;
    const remedy =
      mount === undefined
        ? "Rename it at the source"
        : `Rename it at the source, or give the logins here another path: ${command("auth", "move", `auth/${mount.name}`, "auth/PATH")}`;
    return `an administrator of this cluster needs the one here. ${remedy}`;
  }

  /** Says why an object of the destination must not be deleted. */
  objectionToDeletion(found: Item): string | undefined {
    return this.#isCaller(found)
      ? "you are logged in as this entity. Import again as another administrator"
      : undefined;
  }

  #isCaller({ kind, id }: Item): boolean {
    return kind === ENTITIES && id === this.#callerId;
  }
}

function isNameOf(object: "group" | "policy", name: unknown): boolean {
  return name === ADMINISTRATOR_NAMES[object] || String(name).replace(/-\d+$/, "") === LOCAL_NAMES[object];
}
