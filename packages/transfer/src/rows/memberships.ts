/**
 * Imports what logins have written to the source's entities: their external groups, and the metadata of their aliases. Denies
 * and second factors depend on both, also when a person comes back by another login, which would not write them.
 */
import { nodeClock } from "@strongroom/runtime/node";
import { forEachAtOnce } from "../at-once.ts";
import { Failures } from "../failures.ts";
import { AccessModel } from "../import/access-model.ts";
import { readItem } from "../import/inventory.ts";
import { type Body, type Item, strings } from "../import/kind.ts";
import { differences } from "../import/settings.ts";
import { ENTITIES, GROUPS } from "../import/system-kinds.ts";
import { digestOf, Ledger, type Moved } from "./ledger.ts";
import type { RowContext } from "./row-importer.ts";

type Context = Pick<RowContext, "copier" | "plans" | "run" | "snapshot" | "tally">;

/** What the copy of an entity should have. */
interface Wanted {
  readonly entity: Item;
  readonly id: string;
  /** The external groups at the destination. */
  readonly groups: readonly Item[];
  /** The aliases at the destination, each with the source's metadata. */
  readonly aliases: readonly Item[];
}

/** Writes what differs, and reads it back. Returns the reason for each entity of the source whose copy still differs. */
export async function copyMemberships(context: Context): Promise<ReadonlyMap<Item, string>> {
  const { from, to } = context.run;
  // Without all groups, a write would end memberships that the source still has.
  const isUnread = [...from.unread.keys(), ...from.unknown.keys()].some((path) => path.includes("identity/group"));
  const differing = (wanted: readonly Wanted[]): readonly Wanted[] => {
    const here = new AccessModel(to.items);
    return wanted.filter((each) => !isHere(each, here, to.items));
  };
  const due = isUnread ? [] : differing(wantedOf(context));
  if (due.length === 0) return new Map();
  const refusals = new Map<Item, string>();
  const ledger = await Ledger.read(context, "aliases");
  await ledger.put(due.map(movedOf), ({ entity }, outcome) => {
    if (typeof outcome !== "string") refusals.set(entity, outcome.refusal);
  });
  await (context.plans ? assume(context, due) : readBack(context, due));
  const lacking = differing(due).map(
    ({ entity }) => [entity, refusals.get(entity) ?? "the destination does not show it"] as const,
  );
  for (const [entity, reason] of lacking)
    context.tally({ path: entity.mount }).gap("external groups of entities", entity.path, reason);
  return new Map(lacking);
}

function wantedOf({ run, copier }: Context): readonly Wanted[] {
  const [source, grants] = [new AccessModel(run.from.items), copier.localGrants()];
  return source.all(ENTITIES).flatMap((entity) => {
    const id = copier.found(entity)?.id;
    if (id === undefined) return [];
    const imported = source.externalGroupsOf(entity.id).flatMap((group) => copier.found(group) ?? []);
    const local = grants.get(id)?.filter(({ body }) => body["type"] === "external") ?? [];
    const aliases = source.aliasesOf(entity).flatMap((alias) => {
      const copy = copier.found(alias);
      const metadata = alias.body["metadata"] ?? {};
      return copy?.body["canonical_id"] === id ? { ...copy, body: { ...copy.body, metadata } } : [];
    });
    return { entity, id, groups: [...imported, ...local], aliases };
  });
}

function isHere({ id, groups, aliases }: Wanted, here: AccessModel, items: ReadonlyMap<string, Item>): boolean {
  const pathsOf = (some: readonly Item[]): string =>
    some
      .map(({ path }) => path)
      .sort()
      .join();
  const hasMetadata = ({ path, body }: Item): boolean =>
    differences(items.get(path)?.body ?? {}, { metadata: body["metadata"] }).length === 0;
  return pathsOf(groups) === pathsOf(here.externalGroupsOf(id)) && aliases.every(hasMetadata);
}

/** A login here may have undone an earlier write of the same content, so the digest has the time too. */
function movedOf({ entity, id, groups, aliases }: Wanted): Moved & { readonly entity: Item } {
  const metadata = Object.fromEntries(aliases.map(({ body }) => [String(body["mount_accessor"]), body["metadata"]]));
  const body: Body = { entity_id: id, metadata, group_ids: groups.map((group) => group.id) };
  const digest = digestOf(body, nodeClock.wallMs());
  return { entity, name: entity.path, namespace: entity.namespace, digest, body: () => body };
}

/** Reads the groups and the aliases again that the writes should have changed. */
async function readBack({ run: { target, to } }: Context, written: readonly Wanted[]): Promise<void> {
  const before = new AccessModel(to.items);
  const touched = written.flatMap(({ id, groups, aliases }) => [...before.externalGroupsOf(id), ...groups, ...aliases]);
  await forEachAtOnce([...new Map(touched.map((item) => [item.path, item])).values()], async (item) => {
    const stored = await new Failures().attempt(item.path, () => readItem(target, item.kind, item, item.selected));
    if (stored !== undefined) to.items.set(item.path, stored);
  });
}

/** Changes the inventory of a plan as the writes would change the destination. */
function assume({ run: { to } }: Context, written: readonly Wanted[]): void {
  const ids = new Set(written.map(({ id }) => id));
  const joining = Map.groupBy(
    written.flatMap(({ id, groups }) => groups.map(({ path }) => ({ id, path }))),
    ({ path }) => path,
  );
  for (const group of to.items.values()) {
    if (group.kind !== GROUPS || group.body["type"] !== "external") continue;
    const staying = strings(group.body["login_members"]).filter((id) => !ids.has(id));
    const login_members = [...staying, ...(joining.get(group.path) ?? []).map(({ id }) => id)];
    to.items.set(group.path, { ...group, body: { ...group.body, login_members } });
  }
  for (const alias of written.flatMap(({ aliases }) => aliases)) to.items.set(alias.path, alias);
}
