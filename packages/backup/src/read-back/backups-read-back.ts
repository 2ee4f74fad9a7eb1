/** Which backups of a window were read back. */
import { DAY_MS, MIB, MINUTE_MS } from "@strongroom/runtime";
import type { StoredBackup } from "../store/backup-name.ts";
import type { BackupStore } from "../store/backup-store.ts";
import { checkFile } from "./file-check.ts";

/** Throws a `StrongroomError` unless the backup is whole, and signed with the cluster's keyring. */
export type BackupVerifier = (file: AsyncIterable<Uint8Array>, signal: AbortSignal) => Promise<unknown>;

export interface BackupsPass {
  /** The backups that the window needs, the newest first. */
  readonly backups: readonly StoredBackup[];
  /** A backup that its writer has just read back. */
  readonly verifiedFile: string | undefined;
  /** Monotonic. */
  readonly nowMs: number;
}

interface Verdict {
  readonly bytes: number;
  readonly fault: string | undefined;
  /** Monotonic. */
  readonly readMs: number;
}

const PASS_BYTES = 64 * MIB;
/** Traffic costs money, so old backups are read again at this pace, or as fast as it takes to read each once a day. */
const REREAD_MS_PER_BYTE = (10 * MINUTE_MS) / MIB;

export class BackupsReadBack {
  /** False while listed backups wait to be read. */
  hasCaughtUp = false;
  readonly #store: BackupStore;
  readonly #verify: BackupVerifier;
  /** An earlier leader has read the backups up to this time. */
  #inheritedMs: number;
  #verdicts = new Map<string, Verdict>();
  #rereadMs: number | undefined;

  constructor(store: BackupStore, verify: BackupVerifier, inheritedMs = 0) {
    this.#store = store;
    this.#verify = verify;
    this.#inheritedMs = inheritedMs;
  }

  isSound({ name }: StoredBackup): boolean {
    return this.#verdicts.has(name) && this.faultOf(name) === undefined;
  }

  faultOf(name: string): string | undefined {
    return this.#verdicts.get(name)?.fault;
  }

  /** Has the next pass read a backup again. */
  forget(name: string): void {
    this.#verdicts.delete(name);
  }

  /** Reads the new backups, those whose size has changed, and at times an old one. Throws `BackupStoreError`. */
  async pass({ backups, verifiedFile, nowMs }: BackupsPass, signal: AbortSignal): Promise<void> {
    const earlier = this.#verdicts;
    this.#verdicts = new Map();
    for (const { name, bytes, timeMs } of backups) {
      const isTrusted = name === verifiedFile || timeMs <= this.#inheritedMs;
      const verdict = earlier.get(name) ?? (isTrusted ? { bytes, fault: undefined, readMs: nowMs } : undefined);
      if (verdict !== undefined) this.#verdicts.set(name, verdict);
    }
    this.#inheritedMs = 0;
    const isUnread = ({ name, bytes }: StoredBackup): boolean => this.#verdicts.get(name)?.bytes !== bytes;
    let leftBytes = PASS_BYTES;
    for (const backup of backups.filter(isUnread)) {
      if (leftBytes > 0 || this.#verdicts.has(backup.name)) await this.#read(backup, nowMs, signal);
      leftBytes -= backup.bytes;
    }
    this.hasCaughtUp = !backups.some(isUnread);
    if (this.hasCaughtUp) await this.#reread(backups, nowMs, signal);
  }

  async #reread(backups: readonly StoredBackup[], nowMs: number, signal: AbortSignal): Promise<void> {
    const readMs = ({ name }: StoredBackup): number => this.#verdicts.get(name)?.readMs ?? 0;
    // Of equals, the oldest comes first: the whole window depends on it.
    const next = backups.toReversed().sort((a, b) => readMs(a) - readMs(b))[0];
    this.#rereadMs ??= nowMs;
    if (
      next === undefined ||
      nowMs < this.#rereadMs + Math.min(next.bytes * REREAD_MS_PER_BYTE, DAY_MS / backups.length)
    )
      return;
    await this.#read(next, nowMs, signal);
    this.#rereadMs = nowMs;
  }

  async #read({ name, bytes }: StoredBackup, nowMs: number, signal: AbortSignal): Promise<void> {
    const store = this.#store;
    const check = await checkFile({ store, name }, () => this.#verify(store.read(name, signal), signal), signal);
    if (check.kind === "missing") this.#verdicts.delete(name);
    else this.#verdicts.set(name, { bytes, fault: check.kind === "damaged" ? check.reason : undefined, readMs: nowMs });
  }
}
