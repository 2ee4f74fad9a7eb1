/**
 * The versions of the program that have led the cluster, with their times: one encrypted system row, as JSON with a
 * version. Init writes the first; after an upgrade the first unsealed leader of the new version adds its own.
 */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Invalidation, Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

export interface Program {
  readonly version: string;
  /** An ISO date. */
  readonly buildDate: string;
}

export interface InstalledVersion extends Program {
  /** The time of the installation, in log time. */
  readonly installedMs: number;
}

const PATH = "core/version-history";
const ROW = new JsonRow<{ readonly installed: readonly InstalledVersion[] }>("the version history", { version: 1 });

/** Returns the versions that have led the cluster, in chronological order. */
export function readVersionHistory(tx: Transaction, barrier: Barrier): readonly InstalledVersion[] {
  return ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH)?.installed ?? [];
}

/** Does nothing if the version has led before: the time of its first installation stays. */
export function recordVersion(tx: Transaction, barrier: Barrier, { version, buildDate }: Program, nowMs: number): void {
  const before = readVersionHistory(tx, barrier);
  if (before.some((installed) => installed.version === version)) return;
  const installed = [...before, { version, buildDate, installedMs: Math.floor(nowMs) }];
  ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, { installed });
}

export class VersionRecorder implements BackgroundTask {
  readonly name = "version-history";
  readonly everyMs = 1_000;
  readonly #barrier: Barrier;
  readonly #program: Program;
  /** True if the state is known to contain this version. */
  #recorded = false;

  constructor(parts: { readonly barrier: Barrier; readonly program: Program }) {
    this.#barrier = parts.barrier;
    this.#program = parts.program;
  }

  /** The state that was checked may have been replaced by another. */
  wakesOn({ type }: Invalidation): boolean {
    if (type === "all") this.#recorded = false;
    return type === "all";
  }

  async run(store: LeaderStore): Promise<void> {
    if (this.#recorded) return;
    await store.write((tx) => recordVersion(tx, this.#barrier, this.#program, store.nowMs()));
    this.#recorded = true;
  }
}
