/** A store for reading, which may hide files, and reports each sign of life. */
import { assert } from "@strongroom/runtime";
import type { BackupStore, StoredFile } from "../store/backup-store.ts";

export interface ViewRules {
  /** Called for each answer of the store, and for each part of one. */
  readonly onAnswer?: () => void;
  /** A sorted listing of a folder begins after this name at the earliest. */
  readonly after?: string;
  /** Decides about the names in a sorted listing of the folder with that address. */
  readonly shows?: (folderUrl: string, name: string) => boolean;
}

export class StoreView implements BackupStore {
  readonly #store: BackupStore;
  readonly #rules: ViewRules;

  constructor(store: BackupStore, rules: ViewRules) {
    this.#store = store;
    this.#rules = rules;
  }

  url(name: string): string {
    return this.#store.url(name);
  }

  folder(name: string): StoreView {
    return new StoreView(this.#store.folder(name), this.#rules);
  }

  async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    for await (const chunk of this.#store.read(name, signal)) {
      this.#rules.onAnswer?.();
      yield chunk;
    }
  }

  list(prefix: string, signal: AbortSignal): Promise<StoredFile[]> {
    return this.#store.list(prefix, signal).finally(this.#rules.onAnswer);
  }

  async *namesAfter(after: string, signal: AbortSignal): AsyncGenerator<string> {
    const { onAnswer, after: earliest = "", shows } = this.#rules;
    const url = this.url("");
    for await (const name of this.#store.namesAfter(after > earliest ? after : earliest, signal)) {
      onAnswer?.();
      if (shows?.(url, name) ?? true) yield name;
    }
  }

  readonly write: () => never = refuse;
  readonly remove: () => never = refuse;
  readonly removeUnfinished: () => never = refuse;
}

function refuse(): never {
  assert(false, "a view only reads");
}
