/**
 * Pairs each object of the source with the one that stands for it at the destination. Most objects are paired by their
 * paths. The path of an identity contains its ID, so that pairs a copy which has kept the ID. The record pairs a copy with
 * another ID, and a name pairs an identity that was made at the destination.
 */
import { Ids } from "./ids.ts";
import type { ImportRun } from "./import-run.ts";
import { type Body, type Item, pick } from "./kind.ts";
import { differences } from "./settings.ts";

export class Counterparts {
  readonly ids: Ids;
  readonly #run: ImportRun;
  /** The path at the destination, by the path at the source. */
  readonly #paths = new Map<string, string>();
  /** The object of the source that each counterpart stands for, by the path at the destination. */
  readonly #claimed = new Map<string, Item>();
  /** The objects of the destination that are listed by their IDs, by their names in lower case. */
  readonly #byKey: ReadonlyMap<string, readonly Item[]>;
  /** The paths of the objects that the source no longer has, by the paths of their copies. */
  readonly #formerPaths = new Map<string, string>();

  constructor(run: ImportRun) {
    const { from, to, record } = run;
    this.#run = run;
    this.ids = new Ids([...from.items.values()].flatMap(({ id }) => id ?? []));
    const listedById = [...to.items.values()].filter(({ kind }) => kind.byId);
    this.#byKey = Map.groupBy(listedById, (item) => foldedKeyOf(item, item.body));
    for (const [path, imported] of record.entries()) {
      if (imported.base !== undefined && !from.items.has(path)) this.#formerPaths.set(imported.path ?? path, path);
    }
    const identities = [...from.items.values()].filter(({ kind }) => kind.byId);
    for (const [copy, originals] of Map.groupBy(identities, ({ path }) => record.get(path)?.path ?? path)) {
      if (!to.items.has(copy)) continue;
      // A copy stands for one object. If an earlier import has recorded it for two, their IDs and names decide again.
      for (const item of originals) {
        if (originals.length === 1 || item.path === copy) this.#claim(item, copy);
        else record.set(item.path, undefined);
      }
    }
  }

  /** Returns the counterpart of an object that has been matched or written. */
  of(item: Item): Item | undefined {
    return this.#run.to.items.get(item.kind.byId ? (this.#paths.get(item.path) ?? "") : item.path);
  }

  /** Finds the counterpart of an object that has not been copied yet. `body` has the destination's IDs. */
  match(item: Item, body: Body = this.ids.translate(item.body).body): Item | undefined {
    if (item.kind.byId !== undefined && !this.#paths.has(item.path) && item.refusal === undefined) {
      const path = this.#namesakes(item, body).find((each) => !this.#isPredecessor(item, each));
      if (path !== undefined) {
        this.#claim(item, path);
        this.#succeed(item, path);
      }
    }
    const found = this.of(item);
    if (found !== undefined && !isOtherType(item, found)) this.#pairIds(item, found);
    return found;
  }

  /** Makes an object that the import has just written the counterpart of `item`. */
  add(item: Item, stored: Item): void {
    this.#run.to.items.set(stored.path, stored);
    this.#claim(item, stored.path);
    this.#pairIds(item, stored);
  }

  /** True if an object of the destination that is listed by its ID stands for one of the source. */
  isClaimed({ path }: Item): boolean {
    return this.#claimed.has(path);
  }

  /** Says why the object's place at the destination cannot take it. `body` has the destination's IDs. */
  refusal(item: Item, body: Body): string | undefined {
    const found = this.of(item);
    const remedy = ", which is the copy of an earlier one. Import again with -delete";
    if (isOtherType(item, found))
      return `the path has a mount of another type here${this.#run.record.get(item.path) ? remedy : ""}`;
    if (found !== undefined) return undefined;
    if (this.#namesakes(item, body).some((path) => this.#isPredecessor(item, path)))
      return `it has a namesake here${remedy}`;
    const holder = this.#holderOfName(item, body);
    if (holder === undefined) return item.refusal;
    return `the copy of ${holder.path} has its name here. Import again with -replace, or rename that copy`;
  }

  #namesakes(item: Item, body: Body): readonly string[] {
    const key = keyOf(item, { ...item.body, ...body });
    const namesakes = this.#byKey.get(key.toLowerCase())?.filter((each) => keyOf(each, each.body) === key) ?? [];
    return namesakes.map(({ path }) => path).filter((path) => !this.#claimed.has(path) && this.#run.to.items.has(path));
  }

  /**
   * Returns the source's object whose copy has the name of `item` instead of its own. A server takes the creation of an
   * identity for an update of its namesake, and may ignore the case of names.
   */
  #holderOfName(item: Item, body: Body): Item | undefined {
    const key = foldedKeyOf(item, { ...item.body, ...body });
    for (const { path } of this.#byKey.get(key) ?? []) {
      const [copy, original] = [this.#run.to.items.get(path), this.#claimed.get(path)];
      if (copy === undefined || original === undefined || foldedKeyOf(copy, copy.body) !== key) continue;
      if (keyOf(original, this.ids.translate(original.body).body) !== keyOf(copy, copy.body)) return original;
    }
    return undefined;
  }

  /** A complete move keeps IDs, so the copy of a deleted object cannot stand for a new one of its name. */
  #isPredecessor({ kind }: Item, path: string): boolean {
    const { snapshot, deletes } = this.#run;
    return snapshot !== undefined && (deletes || kind.stage !== "alias") && this.#formerPaths.has(path);
  }

  /** An object that the source has deleted and created again takes over the copy of its predecessor. */
  #succeed(item: Item, path: string): void {
    const { record, from } = this.#run;
    const former = this.#formerPaths.get(path);
    const imported = record.get(former ?? "");
    if (former === undefined || imported === undefined || from.unread.has(former)) return;
    record.set(former, undefined);
    record.set(item.path, { ...imported, path });
  }

  #claim(item: Item, path: string): void {
    this.#paths.set(item.path, path);
    this.#claimed.set(path, item);
  }

  #pairIds({ id: source }: Item, { id: target }: Item): void {
    if (source !== undefined && target !== undefined) this.ids.pair({ source, target });
  }
}

/** True for two mounts of different types, or versions of KV. */
export function isOtherType({ kind, body }: Item, found: Item | undefined): boolean {
  if (kind.stage !== "mount" || found === undefined) return false;
  return differences(found.body, pick(body, ["type", "version"])).length > 0;
}

function keyOf({ kind, mount }: Item, body: Body): string {
  return JSON.stringify([mount, kind.path, kind.byId?.key(body)]);
}

function foldedKeyOf(item: Item, body: Body): string {
  return keyOf(item, body).toLowerCase();
}
