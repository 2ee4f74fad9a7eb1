/**
 * The key of a namespace with a seal of its own. The namespace's rows have the usual formats, but each key of the keyring
 * is replaced by its HMAC under this key. Reading a row therefore needs both, and a rotation of the keyring covers
 * the namespace even while it is sealed.
 */
import { createHmac } from "node:crypto";
import { copyBytes, type Entropy, utf8 } from "@strongroom/runtime";
import { NamespaceSealedError } from "./errors.ts";
import { NameHasher } from "./names.ts";
import { Sealer, type SealerKeys } from "./sealer.ts";

const DATA_LABEL = utf8("strongroom namespace data key v1");
const NAME_LABEL = utf8("strongroom namespace name key v1");

/** Belongs to one thread. `Barrier.namespaceKey` creates it. */
export class NamespaceKey {
  readonly sealer: Sealer;
  readonly names: NameHasher;
  readonly #keys: DerivedKeys;

  /** Copies `key`. */
  constructor(key: Uint8Array, { keys, entropy }: { readonly keys: SealerKeys; readonly entropy: Entropy }) {
    this.#keys = new DerivedKeys(copyBytes(key), keys);
    this.sealer = new Sealer({ keys: this.#keys, entropy });
    this.names = new NameHasher((message) => this.sealer.nameMac(message));
  }

  /** Views that use the key throw `NamespaceSealedError` from now on. */
  wipe(): void {
    this.#keys.wipe();
    this.names.clear();
  }
}

class DerivedKeys implements SealerKeys {
  readonly #key: Uint8Array;
  readonly #keyring: SealerKeys;
  /** By term. */
  readonly #dataKeys = new Map<number, Uint32Array>();
  #nameKey: Uint8Array | undefined;
  #wiped = false;

  constructor(key: Uint8Array, keyring: SealerKeys) {
    this.#key = key;
    this.#keyring = keyring;
  }

  state(): number {
    return this.#keyring.state();
  }

  assertUnchanged(state: number): void {
    this.#keyring.assertUnchanged(state);
    if (this.#wiped) throw new NamespaceSealedError();
  }

  dataKeyWords(term: number): Uint32Array | undefined {
    const known = this.#dataKeys.get(term);
    if (known !== undefined) return known;
    const words = this.#keyring.dataKeyWords(term);
    if (words === undefined) return undefined;
    const bytes = new Uint8Array(words.buffer, words.byteOffset, words.byteLength);
    const derived = new Uint32Array(this.#derive(DATA_LABEL, bytes).buffer);
    this.#dataKeys.set(term, derived);
    return derived;
  }

  nameKeyView(): Uint8Array {
    this.#nameKey ??= this.#derive(NAME_LABEL, this.#keyring.nameKeyView());
    return this.#nameKey;
  }

  tokenKeyView(): Uint8Array {
    return this.#keyring.tokenKeyView();
  }

  barrierIdView(): Uint8Array {
    return this.#keyring.barrierIdView();
  }

  wipe(): void {
    this.#wiped = true;
    for (const key of [this.#key, this.#nameKey, ...this.#dataKeys.values()]) key?.fill(0);
  }

  #derive(label: Uint8Array, keyringKey: Uint8Array): Uint8Array {
    const state = this.state();
    // Not `hmacSha256`, which leaves its message in a buffer of the thread.
    const derived = createHmac("sha256", this.#key).update(label).update(keyringKey).digest();
    try {
      this.assertUnchanged(state);
      return copyBytes(derived);
    } finally {
      derived.fill(0);
    }
  }
}
