/** The rollout groups of one identity, which share a row (docs/formats/rollouts.md). */
import type { BarrierView } from "@strongroom/barrier";
import { folderPages } from "@strongroom/core/common";
import { expiringRows, type JobKind, JsonRow } from "@strongroom/logical";

export interface Turn {
  /** Chosen by the instance, and never shown. */
  readonly id: string;
  /** The consumer's name, as `host/instance`. */
  readonly consumer: string;
  readonly startMs: number;
  readonly deadlineMs: number;
  readonly failure?: string;
}

/** The version of a KV secret with which an instance of the group was last healthy. */
export interface HealthyVersion {
  /** The path that reads the secret, from the group's namespace. */
  readonly path: string;
  readonly version: number;
  readonly timeMs: number;
  /** A later version that an instance has taken in a turn. */
  readonly tried?: number;
}

/** The names of the secrets in a folder with which an instance of the group was last healthy. */
export interface HealthyFolder {
  /** The start of the paths that read the secrets, from the group's namespace. */
  readonly path: string;
  readonly names: readonly string[];
  /** Another set that an instance has taken in a turn. */
  readonly tried?: readonly string[];
}

export interface Group {
  readonly name: string;
  /** The KV versions that were last healthy. */
  readonly healthy?: readonly HealthyVersion[] | undefined;
  readonly folders?: readonly HealthyFolder[] | undefined;
  readonly turns: readonly Turn[];
  /** The last turn that ended with a healthy instance. */
  readonly last?: { readonly consumer: string; readonly endMs: number };
}

export interface GroupsRow {
  /** The identity's name for display. */
  readonly identity: string;
  /** The entries are in the order of their last change. */
  readonly groups: readonly Group[];
  readonly writtenMs: number;
}

const FOLDER = "rollouts/";
const ROW = new JsonRow<GroupsRow>("the rollout groups of an identity", {
  version: 3,
  older: { 1: (stored) => stored as GroupsRow, 2: (stored) => stored as GroupsRow },
});
const KEPT_MS = 30 * 86_400_000;
/** An instance that has missed its deadline by this much counts as lost. A consumer's report expires after the same time. */
const SILENCE_MS = 30 * 60_000;
const ROWS_PER_PAGE = 128;

/** Deletes the row of an identity whose instances have all gone. */
export const ROLLOUT_JOBS: JobKind<unknown> = expiringRows(FOLDER, (_key, row) => ROW.decode(row).writtenMs + KEPT_MS);

export function readGroups(view: BarrierView, identityKey: string): GroupsRow | undefined {
  return ROW.readCached(view, FOLDER + identityKey);
}

export function writeGroups(view: BarrierView, identityKey: string, row: GroupsRow): void {
  ROW.write(view, FOLDER + identityKey, row);
}

/** Yields the rows of a namespace, each with the key of its identity. */
export async function* allGroups(view: BarrierView): AsyncGenerator<GroupsRow & { readonly key: string }, void> {
  for await (const page of folderPages(view, FOLDER, ROWS_PER_PAGE)) {
    for (const row of page) {
      yield { ...ROW.decode(row.value()), key: row.path.slice(FOLDER.length) };
      await view.pacer.step();
    }
  }
}

/** A missed deadline alone is no failure: the instance may be healthy, and unable to reach the cluster. */
export function failureOf({ failure, deadlineMs }: Turn, nowMs: number): string | undefined {
  return failure ?? (nowMs >= deadlineMs + SILENCE_MS ? "the instance has not been heard from" : undefined);
}

export function turnStateOf(turn: Turn, nowMs: number): "running" | "overdue" | "failed" {
  if (failureOf(turn, nowMs) !== undefined) return "failed";
  return nowMs < turn.deadlineMs ? "running" : "overdue";
}

export function groupStateOf({ turns }: Group, nowMs: number): "idle" | "running" | "stopped" {
  if (turns.some((turn) => failureOf(turn, nowMs) !== undefined)) return "stopped";
  return turns.length === 0 ? "idle" : "running";
}
