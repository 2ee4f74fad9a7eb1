/** What a source with a past has and a new server would refuse: references to deleted objects, and names of old. */
import { isMountPath } from "@strongroom/logical";
import type { Inventory } from "./inventory.ts";
import { type Item, strings } from "./kind.ts";
import { isSet } from "./settings.ts";
import { AUTH_MOUNTS, ENFORCEMENTS } from "./system-kinds.ts";

const SUBJECTS = ["auth_method_accessors", "auth_method_types", "identity_group_ids", "identity_entity_ids"];
const REFERENCES = /^(?:\w*(?:entity|group)_ids|auth_method_\w+|manual_chain)$/;

/** Removes what refers to nothing, since no client can notice it. Returns a note for each object, by its path. */
export function dropLeftovers({ items, unread, unknown, isPartial }: Inventory, isVault: boolean): Map<string, string> {
  const notes = new Map<string, string>();
  const mayHideIds = (path: string): boolean => /identity\/|sys\/namespaces|\/issuers|\/$/.test(path);
  if (isPartial || [...unread.keys(), ...unknown.keys()].some(mayHideIds)) return notes;
  const all = [...items.values()];
  const known = new Set([
    "*",
    "self",
    ...all.flatMap(({ kind, id, body }) => [id, kind === AUTH_MOUNTS && body["type"]]),
  ]);
  for (const item of all.filter(({ kind, mount, namespace }) => kind.byId || mount === `${namespace}identity/`)) {
    const { kind, path } = item;
    // Strongroom's enforcements follow an entity through a merge, and so may name an ID that it has had.
    const follows = (name: string): boolean => !isVault && name === "identity_entity_ids";
    const body = { ...item.body };
    for (const name of Object.keys(body).filter((each) => REFERENCES.test(each) && !follows(each))) {
      const gone = strings(body[name]).filter((id) => !known.has(id));
      if (gone.length === 0) continue;
      body[name] = strings(body[name]).filter((id) => known.has(id));
      items.set(path, { ...item, body });
      notes.set(path, `${notes.get(path) ?? "It arrives without what the source has deleted:"} ${gone.join(" ")}`);
    }
    const isOrphan = kind.stage === "alias" && !known.has(body["mount_accessor"]);
    if (!isOrphan && (kind !== ENFORCEMENTS || SUBJECTS.some((name) => isSet(body[name])))) continue;
    items.delete(path);
    notes.set(path, "It is left, because the source has deleted all that it applied to");
  }
  return notes;
}

/** Marks the objects of Vault or OpenBao whose names Strongroom refuses, and keeps the way in which it matches names. */
export function checkNames({ items }: Inventory): void {
  const refuse = (item: Item, refusal: string) => items.set(item.path, { ...item, refusal });
  const named = [...items.values()].filter(({ kind }) => kind.withId || kind.stage === "alias");
  const folded = Map.groupBy(named, ({ kind, mount, body }) =>
    JSON.stringify([mount, kind.path, kind.byId?.key(body)]).toLowerCase(),
  );
  const twins = [...folded.values()].flatMap((same) => same.slice(1));
  for (const twin of twins.filter(({ kind }) => kind.withId))
    refuse(twin, "another one has its name in another case. Rename one at the source, and import again");
  for (const item of items.values()) {
    // One pair of names that differ only in case makes the source match all names exactly.
    if (twins.length > 0 && item.body["aliases_ignore_case"] === true)
      items.set(item.path, { ...item, body: { ...item.body, aliases_ignore_case: false } });
    if (item.kind.stage === "mount" && !isMountPath(item.name))
      refuse(
        item,
        "a mount's path has only letters, digits and _.~+@:=,- here. Move it at the source, and import again",
      );
  }
}
