/** Turns the objects of a server into the lines of a file (docs/formats/export.md), and back. */
import { CATALOGUE } from "@strongroom/catalogue";
import { LocalError } from "@strongroom/client/commands";
import { BUILT_IN_POLICIES, DEFAULT_POLICY } from "@strongroom/policy";
import { parseDuration } from "@strongroom/runtime";
import { LIFETIMES, ownLockout } from "../import/inherited.ts";
import { itemOf, mountPathOf } from "../import/inventory.ts";
import { type Body, type Item, type Kind, pick, without } from "../import/kind.ts";
import { backendOfMount, kindsIn } from "../import/mount-kinds.ts";
import { AUTH_MOUNTS, IDENTITY_KINDS, MOUNTS, newMount, POLICY, SYSTEM_KINDS } from "../import/system-kinds.ts";
import { policySettings } from "../policy-settings.ts";
import { POLICIES, type Selection } from "../selection.ts";

export interface Entry {
  readonly kind: "auth method" | "KV settings" | "mount" | "policy" | "role" | "role ID" | "user";
  readonly path: string;
  readonly body: Body;
  readonly accessor?: string | undefined;
}

/** An object that is not exported, and that may restrict a role or a user that is. */
export type Restriction = Pick<Item, "body" | "id" | "path">;

export function toEntries(item: Item): readonly Entry[] {
  const { kind, path, name, body, id: accessor } = item;
  if (kind.stage === "mount")
    return [{ kind: kind === MOUNTS ? "mount" : "auth method", path, body: newMount(item), accessor }];
  if (kind === POLICY)
    return kind.isDefault?.(body, name)
      ? []
      : [{ kind: "policy", path, body: { ...pick(body, ["policy"]), ...policySettings(body) } }];
  if (kind.path !== "role/") return [{ kind: name === "" ? "KV settings" : "user", path, body }];
  return [
    { kind: "role", path, body: without(body, ["role_id", "local_secret_ids"]) },
    { kind: "role ID", path: `${path}/role-id`, body: pick(body, ["role_id"]) },
  ];
}

/** Collects the objects of a file, as `inventoryOf` would have read them with this selection. Throws `LocalError`. */
export class FileObjects {
  readonly items: Map<string, Item> = new Map();
  /** The selected places that the file has. */
  readonly places: Set<string> = new Set();
  readonly #selection: Selection;
  readonly #kinds: (readonly [mount: string, kind: Kind])[] = [
    ...[MOUNTS, AUTH_MOUNTS, POLICY, ...SYSTEM_KINDS].map((kind) => ["sys/", kind] as const),
    ...IDENTITY_KINDS.map((kind) => ["identity/", kind] as const),
  ];

  constructor(selection: Selection) {
    this.#selection = selection;
    // A file has this policy only if it was edited.
    const body = { policy: BUILT_IN_POLICIES.get(DEFAULT_POLICY)?.text };
    this.addRestriction({ path: `sys/${POLICY.path}${DEFAULT_POLICY}`, body, id: undefined });
  }

  addRestriction({ path, body, id }: Restriction): void {
    this.items.set(path, { ...this.#locate(path), body, id });
  }

  addEntry({ kind: noun, path: given, body, accessor = given }: Entry): void {
    const blank = this.#locate(noun === "role ID" ? given.replace(/\/role-id$/, "") : given);
    const { kind, path, mount } = blank;
    const place = kind === POLICY ? POLICIES : kind.stage === "mount" ? mountPathOf(blank) : mount;
    const more = kind.stage === "mount" ? { accessor, in_effect: ownSettings(body) } : this.items.get(path)?.body;
    const item = itemOf(kind, blank, { ...more, ...body }, this.#selection.includes(place));
    if (item.selected) this.places.add(place);
    if (item.selected || mount === "sys/") this.items.set(path, item);
    const backend = kind.stage === "mount" ? backendOfMount(CATALOGUE, item) : undefined;
    for (const each of backend ? kindsIn(backend) : []) this.#kinds.push([place, each]);
  }

  #locate(path: string): Item {
    const [mount = "", kind] = this.#kinds.find(([at, each]) => path.startsWith(at + each.path)) ?? [];
    if (kind === undefined) throw new LocalError(`The file has an object of an unknown kind: ${JSON.stringify(path)}.`);
    const name = path.slice((mount + kind.path).length);
    return { kind, namespace: "", mount, name, path, body: {}, id: undefined, selected: false };
  }
}

/** Returns the lifetimes and the lockout in the entry of a mount, in seconds. */
function ownSettings(body: Body): Body {
  const config = (body["config"] ?? {}) as Readonly<Record<string, string | number>>;
  const lifetimes = LIFETIMES.map((name) => [name, parseDuration(String(config[name] ?? "0s"))]);
  return {
    ...Object.fromEntries(lifetimes.filter(([, seconds]) => seconds)),
    ...ownLockout(config["user_lockout_config"]),
  };
}
