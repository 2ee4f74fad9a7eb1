/**
 * The keys of a KV secret in a template. One that names a key notices that it is missing. One that takes them all, as `range`
 * and `toJSON` do, would lose a removed key in silence, so it gets that key's last value.
 */
import type { Value } from "@strongroom/template";

type Entries = Iterable<readonly [string, Value]>;

export class SecretKeys extends Map<string, Value> {
  #removed: (() => Entries) | undefined;

  /** `removed` is called once, and only if the template takes all keys. */
  constructor(present: Entries, removed: () => Entries) {
    super(present);
    this.#removed = removed;
  }

  /** `with` would skip the `range` over a secret that has lost all its keys. */
  override get size(): number {
    if (super.size === 0) this.#complete();
    return super.size;
  }

  override [Symbol.iterator](): MapIterator<[string, Value]> {
    return this.entries();
  }

  override entries(): MapIterator<[string, Value]> {
    this.#complete();
    return super.entries();
  }

  override keys(): MapIterator<string> {
    this.#complete();
    return super.keys();
  }

  override values(): MapIterator<Value> {
    this.#complete();
    return super.values();
  }

  #complete(): void {
    const removed = this.#removed?.() ?? [];
    this.#removed = undefined;
    for (const [key, value] of removed) this.getOrInsert(key, value);
  }
}
