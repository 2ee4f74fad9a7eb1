/** The transactions of an engine that works outside of a request's own: an effect, a renewal, a job. */
import {
  type EffectContext,
  type EngineTransactions,
  type HeldLease,
  type LogicalStorage,
  type MountInfo,
  type Pacer,
  refused,
} from "@strongroom/logical";
import type { Entropy, Logger, Timers } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { PasswordPolicyStore } from "../policies/password-policy-store.ts";
import type { Mount } from "./mount-table.ts";
import type { Mounts } from "./mounts.ts";

export interface EngineWorkParts extends Pick<EngineTransactions, "entropy" | "mount" | "signal" | "timers"> {
  readonly mounts: Mounts;
  readonly passwordPolicies: PasswordPolicyStore;
  readonly logger: Logger;
  /** That of the commands. */
  readonly pacer: Pacer;
  readonly store: { logTimeMs(): number; presentMs(): number };
  readonly commands: Pick<LeaderStore, "read" | "write">;
}

export class EngineWork implements EngineTransactions {
  readonly mount: MountInfo;
  readonly entropy: Entropy;
  readonly timers: Pick<Timers, "after">;
  readonly pacer: Pacer;
  readonly signal: AbortSignal;
  readonly #parts: EngineWorkParts;

  constructor(parts: EngineWorkParts) {
    this.mount = parts.mount;
    this.entropy = parts.entropy;
    this.timers = parts.timers;
    this.pacer = parts.pacer;
    this.signal = parts.signal;
    this.#parts = parts;
  }

  nowMs(): number {
    return this.#parts.store.logTimeMs();
  }

  presentMs(): number {
    return this.#parts.store.presentMs();
  }

  warn(text: string): void {
    this.#parts.logger.warn(text, { mount: this.mount.path });
  }

  generatePassword(policy: string): Promise<string> {
    const { commands, passwordPolicies, entropy } = this.#parts;
    return commands.read((tx) => passwordPolicies.generate(tx, policy, entropy));
  }

  read<T>(body: (storage: LogicalStorage) => Promise<T> | T): Promise<T> {
    return this.#parts.commands.read((tx) => body(this.storage(tx)));
  }

  write<T>(body: (storage: LogicalStorage) => Promise<T> | T): Promise<T> {
    return this.#parts.commands.write((tx) => body(this.storage(tx)));
  }

  /** The same transactions, for an effect with this lease. */
  withLease(lease: HeldLease | undefined): Omit<EffectContext, "amendLease"> {
    return {
      mount: this.mount,
      entropy: this.entropy,
      timers: this.timers,
      pacer: this.pacer,
      signal: this.signal,
      lease,
      nowMs: () => this.nowMs(),
      presentMs: () => this.presentMs(),
      warn: (text) => this.warn(text),
      generatePassword: (policy) => this.generatePassword(policy),
      read: (body) => this.read(body),
      write: (body) => this.write(body),
    };
  }

  /** Throws `LogicalError` if the mount is gone. */
  storage(tx: Transaction): LogicalStorage {
    return this.#parts.mounts.storage(tx, this.current(tx));
  }

  /** The mount, or another one of its namespace, as it is in the transaction. Throws `LogicalError` if it is gone. */
  current(tx: Transaction, uuid: string = this.mount.uuid): Mount {
    const { mounts, mount } = this.#parts;
    const table = mounts.table(tx, "read");
    const current = table.uuids.has(uuid) ? table.byUuid.get(uuid) : undefined;
    if (current === undefined) {
      throw refused(`the mount ${mount.path} was disabled`);
    }
    return current;
  }
}
