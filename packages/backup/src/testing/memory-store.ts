/** A store in memory, for tests and the simulator. */
import { type BackupStore, BackupStoreError, type StoredFile } from "../store/backup-store.ts";
import { collect } from "./collect.ts";

export type StoreCall = "write" | "written" | "read" | "list" | "remove";

export interface MemoryStoreState {
  /** The files by their paths, such as `log-OWNER/NAME`. */
  readonly files: Map<string, Uint8Array>;
  /** Runs before each call, and as `written` after a write has taken effect. It may wait or throw. */
  onCall?: ((call: StoreCall, path: string, signal: AbortSignal) => Promise<void> | void) | undefined;
}

export class MemoryStore implements BackupStore {
  /** Shared with the folders below. */
  readonly state: MemoryStoreState;
  readonly #folder: string;

  constructor(state: MemoryStoreState = { files: new Map() }, folder = "") {
    this.state = state;
    this.#folder = folder;
  }

  url(name: string): string {
    return `memory:/${this.#folder}${name}`;
  }

  folder(name: string): MemoryStore {
    return new MemoryStore(this.state, `${this.#folder}${name}/`);
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    const path = await this.#call("write", name, signal);
    const file = Buffer.concat(await collect(chunks));
    this.state.files.set(path, new Uint8Array(file));
    await this.#call("written", name, signal);
    return file.length;
  }

  async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const file = this.state.files.get(await this.#call("read", name, signal));
    if (file === undefined) throw new BackupStoreError(`cannot read ${name}: it does not exist`);
    yield file;
  }

  async list(prefix: string, signal: AbortSignal): Promise<StoredFile[]> {
    const start = await this.#call("list", prefix, signal);
    return [...this.state.files]
      .filter(([path]) => path.startsWith(start) && !path.includes("/", this.#folder.length))
      .map(([path, file]) => ({ name: path.slice(this.#folder.length), bytes: file.length }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async *namesAfter(after: string, signal: AbortSignal): AsyncGenerator<string> {
    const names = (await this.list("", signal)).map(({ name }) => name);
    yield* names.filter((name) => name > after);
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    this.state.files.delete(await this.#call("remove", name, signal));
  }

  async removeUnfinished(): Promise<void> {}

  async #call(call: StoreCall, name: string, signal: AbortSignal): Promise<string> {
    await this.state.onCall?.(call, this.#folder + name, signal);
    return this.#folder + name;
  }
}
