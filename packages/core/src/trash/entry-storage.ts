/** Shows an engine's hooks a deleted object as if it were in its mount, and takes their changes for its entry. */
import type { BarrierView } from "@strongroom/barrier";
import type { DecodedFolder, LogicalStorage, WalkedStorage } from "@strongroom/logical";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import type { Contents, KeptRow } from "./trash-entry.ts";

/**
 * `entry`: listings have only the entry's rows, and each write goes to the entry, since the mount may have a namesake.
 * `mount`: the mount's other rows are listed and changed too, for parts that stay in place under the object's ID.
 */
export type Reach = "entry" | "mount";

export type TrashedStorage = LogicalStorage & WalkedStorage;

export class EntryStorage implements TrashedStorage {
  readonly pacer: LogicalStorage["pacer"];
  readonly #mount: BarrierView;
  readonly #rows: Map<string, KeptRow>;
  readonly #reach: Reach;
  #isChanged = false;

  constructor(mount: BarrierView, contents: Contents, reach: Reach) {
    this.pacer = mount.pacer;
    this.#mount = mount;
    this.#rows = new Map(contents);
    this.#reach = reach;
  }

  /** Returns undefined if no row of the entry has changed. */
  changed(): Contents | undefined {
    return this.#isChanged ? this.#rows : undefined;
  }

  get(path: string): Uint8Array | undefined {
    return this.#rows.get(path)?.value ?? this.#mount.get(path);
  }

  decoded<T>(path: string, decode: (value: Uint8Array) => T): T | undefined {
    const kept = this.#rows.get(path);
    return kept === undefined ? this.#mount.decoded(path, decode) : decode(kept.value);
  }

  put(path: string, value: Uint8Array): void {
    if (this.#isInMount(path)) {
      this.#mount.put(path, value);
      return;
    }
    this.#rows.set(path, { value: Uint8Array.from(value), isRemoved: this.#rows.get(path)?.isRemoved ?? false });
    this.#isChanged = true;
  }

  delete(path: string): void {
    if (this.#isInMount(path)) this.#mount.delete(path);
    else if (this.#rows.delete(path)) this.#isChanged = true;
  }

  async list(prefix: string, options: Parameters<LogicalStorage["list"]>[1] = {}): Promise<string[]> {
    const kept = this.#below(prefix).map(([path]) => path.slice(prefix.length).replace(/\/.*/s, "/"));
    const others = this.#reach === "mount" ? await this.#mount.list(prefix, options) : [];
    const names = [...new Set([...kept.filter((name) => name > (options.after ?? "")), ...others])];
    return names.sort().slice(0, options.limit);
  }

  /** Has only the entry's rows. */
  walk(folder: string, { after, limit }: Parameters<TrashedStorage["walk"]>[1]): ReturnType<TrashedStorage["walk"]> {
    const rows = this.#below(folder).filter(([path]) => after === undefined || path > fromUtf8(after));
    const page = rows.sort(([a], [b]) => (a < b ? -1 : 1)).slice(0, limit);
    return Promise.resolve(page.map(([path, { value }]) => ({ path, storageKey: utf8(path), value: () => value })));
  }

  /** Has only the entry's rows. */
  async *pages<T>(asked: DecodedFolder<T>): AsyncGenerator<readonly T[]> {
    yield this.#below(asked.folder).map(([path, { value }]) => asked.decode(value, path.slice(asked.folder.length)));
    await this.pacer.step(this.#rows.size);
  }

  #isInMount(path: string): boolean {
    return this.#reach === "mount" && !this.#rows.has(path);
  }

  #below(prefix: string): [string, KeptRow][] {
    return [...this.#rows].filter(([path]) => path.startsWith(prefix));
  }
}
