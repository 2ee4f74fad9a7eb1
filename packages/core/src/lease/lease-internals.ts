/**
 * Encrypts a backend's own part of a lease with the key of its namespace. That part can hold a credential, such as the
 * password of an LDAP login. The rest of the lease needs only the keyring, so it expires while the namespace is sealed.
 */
import type { Barrier } from "@strongroom/barrier";
import type { Internal } from "@strongroom/logical";
import { fromHex, fromUtf8, toHex, utf8 } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import { leaseOwner } from "./lease-paths.ts";
import type { LeaseRef } from "./lease-rows.ts";

const PURPOSE = "lease-internal";

type Encrypted = { readonly term: number; readonly value: string };

/** Both methods return their input in a namespace without a key, and throw `NamespaceSealedError`. */
export class LeaseInternals {
  readonly #barrier: Barrier;
  readonly #keys: NamespaceKeys;

  constructor(barrier: Barrier, keys: NamespaceKeys) {
    this.#barrier = barrier;
    this.#keys = keys;
  }

  encrypt(tx: Transaction, { path }: LeaseRef, internal: Internal): Internal {
    const key = this.#keys.ofOwner(tx, leaseOwner(path));
    if (key === undefined) return internal;
    const { term, value } = this.#barrier.sealValue(utf8(path), PURPOSE, utf8(JSON.stringify(internal)), key);
    return { term, value: toHex(value) } satisfies Encrypted;
  }

  decrypt(tx: Transaction, { path }: LeaseRef, stored: Internal): Internal {
    const key = this.#keys.ofOwner(tx, leaseOwner(path));
    if (key === undefined) return stored;
    const { term, value } = stored as Encrypted;
    return JSON.parse(
      fromUtf8(this.#barrier.openValue(utf8(path), PURPOSE, { term, value: fromHex(value) }, key)),
    ) as Internal;
  }
}
