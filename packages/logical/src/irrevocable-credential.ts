/** Credentials that other systems accept until they expire, whatever the cluster does. An offboarding names them. */
import type { Origin } from "./origin.ts";
import type { LogicalStorage } from "./storage.ts";

export interface IrrevocableCredential {
  /** Names it below the mount, for `dismiss`. */
  readonly path: string;
  readonly id: string;
  /** The path of the role that has issued it, below the mount. */
  readonly rolePath: string;
  readonly origin: Origin | undefined;
  /** The end that the credential states. */
  readonly endMs: number;
}

export interface IrrevocableKind {
  /** Names one credential, such as "SSH certificate". */
  readonly noun: string;
  /** Names its `id`, such as "serial". */
  readonly idNoun: string;
  /** Says how an operator ends one in the systems that accept it. */
  readonly remedy: string;
}

export interface IrrevocableHooks extends IrrevocableKind {
  /** Yields those that have not expired at the log time `nowMs`. */
  list(storage: LogicalStorage, nowMs: number): AsyncIterable<IrrevocableCredential>;
  /** Forgets one that the operator has ended elsewhere. Returns false if `path` names none. */
  dismiss(storage: LogicalStorage, path: string): boolean;
}
