/**
 * Locks a name out for a while after too many wrong passwords, on every node alike: failures are rows of the mount,
 * written by the failing request. Failures of unknown names share a fixed number of rows, so a flood of invented names
 * fills no disk and locks out no existing user. Names whose existence only another system knows also share a fixed number
 * of rows, in which the latest names each have a count of their own.
 */
import { createHash } from "node:crypto";
import { LogicalError } from "@strongroom/runtime";
import { flatMapPaced } from "./paced.ts";
import type { RequestContext, UserLockout } from "./request.ts";
import { JsonRow } from "./rows/json-row.ts";
import { segmentOf } from "./rows/segment.ts";
import type { LogicalStorage } from "./storage.ts";

interface Failures {
  readonly name: string;
  readonly count: number;
  readonly lastMs: number;
}

export const DEFAULT_LOCKOUT = {
  thresholdCount: 5,
  durationSeconds: 900,
  counterResetSeconds: 900,
  disabled: false,
} as const;
export const LOCKOUT_FOLDER = "lockout/";
const UNKNOWN_ROWS = 4096;
const NAMES_PER_ROW = 32;
const UNCONFIRMED = "lockout/unconfirmed/";

const ROW = new JsonRow<Failures | { readonly names: readonly Failures[] }>("a row of failed logins", { version: 1 });

type Context = Pick<RequestContext, "nowMs" | "mount"> & { readonly storage: Pick<LogicalStorage, "decoded"> };

export class Lockout {
  readonly #context: Context;
  readonly #path: string;
  readonly #name: string;
  readonly #settings: Required<UserLockout>;

  /** `exists`: whether there is such a user or role. */
  constructor(context: Context, name: string, exists: boolean | "unconfirmed") {
    this.#context = context;
    this.#name = name;
    if (exists === "unconfirmed") this.#path = unconfirmedPath(context, name);
    else this.#path = exists ? knownPath(name) : `lockout/unknown/${bucketOf(name)}`;
    this.#settings = { ...DEFAULT_LOCKOUT, ...context.mount.config.userLockout };
  }

  /** Throws `LogicalError` permission_denied while the name is locked out, whatever the password. */
  check(): void {
    if (this.isLocked()) throw new LogicalError("permission_denied", "permission denied", { fromState: true });
  }

  isLocked(): boolean {
    if (this.#settings.disabled) return false;
    const failures = this.#failures();
    return failures !== undefined && failures.count >= this.#settings.thresholdCount;
  }

  /** Records a wrong password. */
  failed(storage: LogicalStorage): void {
    if (this.#settings.disabled) return;
    const count = (this.#failures()?.count ?? 0) + 1;
    this.#store(storage, { name: this.#name, count, lastMs: Math.floor(this.#context.nowMs) });
  }

  /** Records a correct password. */
  succeeded(storage: LogicalStorage): void {
    if (this.#stored() !== undefined) this.#store(storage, undefined);
  }

  #stored(): Failures | undefined {
    const all = readFailures(this.#context.storage, this.#path);
    return this.#path.startsWith(UNCONFIRMED) ? all.find(({ name }) => name === this.#name) : all[0];
  }

  #store(storage: LogicalStorage, failures: Failures | undefined): void {
    if (this.#path.startsWith(UNCONFIRMED)) {
      const names = readFailures(storage, this.#path).filter(({ name }) => name !== this.#name);
      if (failures !== undefined) names.push(failures);
      ROW.write(storage, this.#path, { names: names.slice(-NAMES_PER_ROW) });
    } else if (failures === undefined) storage.delete(this.#path);
    else ROW.write(storage, this.#path, failures);
  }

  /**
   * The failures that still count: a lockout ends after its duration, a count below the threshold after its own reset
   * time.
   */
  #failures(): Failures | undefined {
    const failures = this.#stored();
    if (failures === undefined) return undefined;
    const { thresholdCount, durationSeconds, counterResetSeconds } = this.#settings;
    const seconds = failures.count >= thresholdCount ? durationSeconds : counterResetSeconds;
    return this.#context.nowMs - failures.lastMs < seconds * 1000 ? failures : undefined;
  }
}

/** Existing and unconfirmed names that are locked out, ascending. */
export async function lockedNames(
  context: Pick<RequestContext, "storage" | "nowMs" | "mount">,
): Promise<readonly string[]> {
  const { thresholdCount, durationSeconds, disabled } = { ...DEFAULT_LOCKOUT, ...context.mount.config.userLockout };
  if (disabled) return [];
  const locked: string[] = [];
  for (const folder of ["lockout/known/", UNCONFIRMED]) {
    const rows = await context.storage.list(folder);
    const failures = await flatMapPaced(context.storage.pacer, rows, (row) =>
      readFailures(context.storage, folder + row),
    );
    for (const { name, count, lastMs } of failures) {
      if (count >= thresholdCount && context.nowMs - lastMs < durationSeconds * 1000) locked.push(name);
    }
  }
  return locked.sort();
}

export function unlock(storage: LogicalStorage, name: string): void {
  storage.delete(knownPath(name.toLowerCase()));
}

function readFailures(storage: Pick<LogicalStorage, "decoded">, path: string): readonly Failures[] {
  const row = ROW.readCached(storage, path) ?? { names: [] };
  return "names" in row ? row.names : [row];
}

/** Salted, so that a client cannot compute names that push another one out of its row. */
function unconfirmedPath({ mount }: Pick<RequestContext, "mount">, name: string): string {
  return UNCONFIRMED + bucketOf(mount.uuid + name);
}

function knownPath(name: string): string {
  return `lockout/known/${segmentOf(name)}`;
}

function bucketOf(name: string): number {
  return createHash("sha256").update(name).digest().readUInt16BE(0) % UNKNOWN_ROWS;
}
