/**
 * A namespace's password policies: one encrypted row each, read only to generate a password and therefore not cached.
 */
import type { BarrierView } from "@strongroom/barrier";
import { JsonRow, refused } from "@strongroom/logical";
import { generatePassword, parsePasswordPolicy, requirePlainPolicyName } from "@strongroom/policy";
import type { Entropy } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf } from "../common/namespace.ts";
import { type BarrierViews, scopesOf } from "../common/system-scope.ts";

const DIRECTORY = "core/policies/password";

interface StoredPasswordPolicy {
  /** The value as the client wrote it. */
  readonly text: string;
  /** Kept only so that it reads back: there is one source. */
  readonly entropySource?: string | undefined;
}

const ROW = new JsonRow<StoredPasswordPolicy>("a password policy's row", { version: 1 });

export class PasswordPolicyStore {
  readonly #barrier: BarrierViews;

  constructor(barrier: BarrierViews) {
    this.#barrier = barrier;
  }

  /** Names are in canonical form and have one segment. */
  get(tx: Transaction, name: string): StoredPasswordPolicy | undefined {
    return ROW.read(this.#view(tx), pathOf(name));
  }

  /** A new password by the policy. Throws `LogicalError` if there is no policy with this name. */
  generate(tx: Transaction, name: string, entropy: Entropy): string {
    const text = this.get(tx, requirePlainPolicyName(name))?.text;
    if (text === undefined) {
      throw refused(`there is no password policy "${name}"`);
    }
    return generatePassword(parsePasswordPolicy(text), entropy).join("");
  }

  /** Returns the names in alphabetical order. */
  list(tx: Transaction): Promise<readonly string[]> {
    return this.#view(tx).list(`${DIRECTORY}/`);
  }

  /** Stores a policy. Throws `PasswordPolicyError` for an invalid one. */
  put(tx: Transaction, name: string, policy: StoredPasswordPolicy): void {
    parsePasswordPolicy(policy.text);
    ROW.write(this.#view(tx), pathOf(name), policy);
  }

  /** Deleting what is not there is no error. */
  delete(tx: Transaction, name: string): void {
    this.#view(tx).delete(pathOf(name));
  }

  #view(tx: Transaction): BarrierView {
    return this.#barrier.view(tx, scopesOf(namespaceOf(tx)).system);
  }
}

function pathOf(name: string): string {
  return `${DIRECTORY}/${name}`;
}
