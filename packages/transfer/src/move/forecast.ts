/** Foresees what an import will withhold. The guard judges the destination as it will be if every planned write succeeds. */
import type { Copier, Copies, Ends, Result } from "./copier.ts";
import { disabledBecause, entitiesInUse, Guard, withheldBecause } from "./guard.ts";
import { Ids } from "./ids.ts";
import { type Item, without } from "./kind.ts";
import { differences } from "./settings.ts";
import { itemsOf } from "./stages.ts";
import { ENTITIES, POLICY } from "./system-kinds.ts";

/** Returns the reasons, by the path at the source. `planned` has planned every object. */
export async function foreseeWithheld(ends: Ends, planned: Copier): Promise<ReadonlyMap<string, string>> {
  const future = new FutureCopies(ends, planned);
  for (const stage of ["namespace", "mount", "identity", "alias", "setting"] as const)
    for (const item of itemsOf(ends, stage)) future.write(item);
  const guard = new Guard({ ...ends, to: { ...ends.to, items: future.items } }, future);

  const withheld = new Map<string, string>();
  const inUse = entitiesInUse(ends.to);
  for (const entity of itemsOf(ends, "identity")) {
    const hazard = entity.kind === ENTITIES && entity.selected ? await guard.hazardOf(entity) : undefined;
    const found = future.found(entity);
    if (hazard === undefined || found === undefined) continue;
    const isAsImported = future.results.get(entity.path)?.state === "equal";
    const mayDisable = isAsImported && (ends.replace || !inUse.has(found.id) || future.isWritten(entity));
    if (!mayDisable && found.body["disabled"] !== true) continue;
    future.items.set(found.path, { ...found, body: { ...found.body, disabled: true } });
    withheld.set(entity.path, disabledBecause(hazard));
  }
  await guard.closeLoopholes();
  for (const setting of itemsOf(ends, "setting")) guard.note(setting);
  const writeUnless = async (item: Item, check: "objection" | "objectionToShare"): Promise<void> => {
    const objection = future.isWritten(item) ? await guard[check](item) : undefined;
    if (objection === undefined) future.write(item);
    else withheld.set(item.path, withheldBecause(objection));
  };
  for (const login of itemsOf(ends, "login")) {
    await writeUnless(login, "objection");
    guard.note(login);
  }
  for (const item of itemsOf(ends, "last")) await writeUnless(item, "objectionToShare");
  return withheld;
}

/** The destination after the planned writes. A new object has no ID there yet, so it keeps the source's. */
class FutureCopies implements Copies {
  readonly ids: Ids;
  readonly results: Map<string, Result>;
  readonly items: Map<string, Item>;
  readonly #ends: Ends;
  readonly #planned: Copier;

  constructor(ends: Ends, planned: Copier) {
    this.#ends = ends;
    this.#planned = planned;
    this.results = new Map(planned.results);
    this.items = new Map(ends.to.items);
    const all = [...ends.from.items.values()];
    this.ids = new Ids(all.flatMap(({ id }) => id ?? []));
    for (const item of all) {
      const target = planned.ids.get(item.id) ?? (this.isWritten(item) ? item.id : undefined);
      if (item.id !== undefined && target !== undefined) this.ids.pair({ source: item.id, target });
    }
  }

  found(item: Item): Item | undefined {
    const path = this.#planned.found(item)?.path ?? (this.isWritten(item) ? item.path : undefined);
    return path === undefined ? undefined : this.items.get(path);
  }

  isWritten({ path }: Item): boolean {
    const state = this.#planned.results.get(path)?.state;
    return state === "new" || state === "changed";
  }

  write(item: Item): void {
    const { kind, path } = item;
    const { state, partial } = this.#planned.results.get(path) ?? {};
    // The plan has compared such an object without its references to new ones.
    const isIncomplete = state === "equal" && partial === true;
    if (!this.isWritten(item) && !isIncomplete) return;
    const found = this.found(item);
    const { body, missing } = this.ids.translate(without(item.body, [...(kind.computed ?? []), kind.id ?? ""]));
    const isKept = isIncomplete && !this.#ends.replace && this.#ends.record.get(path)?.partial !== true;
    if (missing.length > 0 && kind !== POLICY) this.results.set(path, { state: "left out" });
    else if (isKept && differences(found?.body ?? {}, body).length > 0) this.results.set(path, { state: "different" });
    else {
      this.items.set(found?.path ?? path, { ...(found ?? item), body: { ...found?.body, ...body } });
      this.results.set(path, { state: "equal" });
    }
  }
}
