/** What a complete move adds to an import: it runs the importers between the stages, and keeps the count of each mount. */
import { nodeClock } from "@strongroom/runtime/node";
import type { Outcome, Plan } from "../copy-secrets.ts";
import { AccessCheck } from "../import/access-check.ts";
import type { ImportRun } from "../import/import-run.ts";
import { idOfOpenMove, openMove, requireOpenable, withdrawProof } from "../import/import-state.ts";
import { mountItemPath, mountPathOf } from "../import/inventory.ts";
import { put, type Stage } from "../import/kind.ts";
import { type Before, beforeImport, madeHere } from "../import/made-here.ts";
import { decideMerge, discardRehearsal } from "../import/rehearsal.ts";
import type { PacedApi } from "../paced-api.ts";
import type { Selection } from "../selection.ts";
import { SnapshotError } from "../snapshot/errors.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { type Download, SNAPSHOT_PATH } from "../snapshot/source-snapshot.ts";
import { Arrivals, mountItems, withSameMounts } from "./arrivals.ts";
import { proveSecrets } from "./kv-proof.ts";
import { isAtIndex, laterChanges } from "./later-changes.ts";
import { copyMemberships } from "./memberships.ts";
import { gapsOf, proofLines } from "./mount-report.ts";
import { pluginNotes, withPluginTypes } from "./plugin-rows.ts";
import type { RowContext } from "./row-importer.ts";
import { ROW_IMPORTERS } from "./row-importers.ts";
import { SnapshotSource } from "./snapshot-source.ts";
import { Tally } from "./tally.ts";
import { countUnknownRows } from "./unknown-rows.ts";

/** A source that keeps writing by itself, as when leases expire, never stands still. */
const CONFIRMATIONS_MAX = 3;

export interface CompleteOptions {
  readonly snapshot: Snapshot;
  /** Saves another snapshot, to see whether the source has changed during the import. */
  readonly download: Download;
  readonly rootTokens: boolean | "as-before";
  /** Calls the root namespace of the destination. */
  readonly root: PacedApi;
  /** The source's CA in PEM, with which the cut-over checks that the source is sealed. */
  readonly caCertificate?: string | undefined;
}

/** The options, with only those mounts in the snapshot that are the same at the source. */
export interface Complete extends CompleteOptions {
  readonly rootTokens: boolean;
  readonly secrets: SnapshotSource;
  /** False with `-only`. */
  readonly isEverything: boolean;
}

/** Throws `SnapshotError` if an earlier import has used a newer snapshot. */
export function checkSnapshot(
  options: CompleteOptions,
  { source, from, record }: Pick<ImportRun, "from" | "record" | "source">,
  { isEverything }: Selection,
): Complete {
  if (options.snapshot.index < record.snapshotIndex) {
    throw new SnapshotError(
      "The snapshot is older than the one that an earlier import has used, and would undo what the source has done since. Save a new one.",
    );
  }
  const snapshot = withPluginTypes(withSameMounts(options.snapshot, from, isEverything), mountItems(from));
  const rootTokens = options.rootTokens === "as-before" ? record.bringsRootTokens : options.rootTokens;
  return {
    ...options,
    rootTokens,
    snapshot,
    isEverything,
    secrets: new SnapshotSource(source, snapshot, from.kvMounts),
  };
}

export class CompleteImport {
  /** The key is the path of the mount. */
  readonly tallies: Map<string, Tally> = new Map();
  /** Says why this import cannot be the last one. */
  outdated: string | undefined;
  readonly #complete: Complete;
  readonly #arrivals: Arrivals;
  readonly #before: Before;
  readonly #context: Omit<RowContext, "accessCheck">;
  /** The last time at which the source is known to have been as its snapshot has it. */
  #currentMs: number;
  /** Its Raft index at that time. */
  #currentIndex: number;
  #voters: readonly string[] = [];
  #changedHere: ReadonlySet<string> | undefined;

  constructor(complete: Complete, parts: Pick<RowContext, "copier" | "plans" | "progress" | "run">) {
    const { snapshot } = complete;
    const mounts = new Set(snapshot.mounts);
    this.#complete = complete;
    this.#currentMs = snapshot.savedMs;
    this.#currentIndex = snapshot.index;
    this.#arrivals = new Arrivals(parts.run, parts.copier);
    this.#before = beforeImport(parts.run);
    this.#context = {
      ...parts,
      ...complete,
      rotations: new Map(),
      changedHere: () => this.#changedHere,
      hasArrived: (mount) => mounts.has(mount) && this.#arrivals.hasArrived(mount),
      tally: ({ path }) => {
        if (!this.tallies.has(path)) this.tallies.set(path, new Tally());
        return this.tallies.get(path) as Tally;
      },
    };
  }

  /** Opens the move at the destination, and discards its rehearsal. It is the first write. */
  async open(): Promise<void> {
    const { root, caCertificate, snapshot, rootTokens } = this.#complete;
    const { run } = this.#context;
    this.#voters = await openMove(root, run, { ...snapshot, caCertificate });
    run.record.move = await idOfOpenMove(root);
    run.record.bringsRootTokens = rootTokens;
    const { changed, notes } = await discardRehearsal(root, run, this.#complete);
    this.#changedHere = changed;
    for (const note of notes) this.#context.tally({ path: "sys/" }).notes.add(note);
    run.record.snapshotIndex = snapshot.index;
    await run.record.save();
  }

  /** Takes the place of `open` in a plan. */
  async foresee(): Promise<void> {
    const { run, tally } = this.#context;
    await requireOpenable(this.#complete.root, run);
    for (const note of await decideMerge(run, this.#complete)) tally({ path: "sys/" }).notes.add(note);
  }

  /** Runs the importers that follow a stage. */
  async after(stage: Stage | "secrets", accessCheck?: AccessCheck): Promise<void> {
    const { run, copier, snapshot, hasArrived } = this.#context;
    for (const importer of ROW_IMPORTERS.filter(({ after }) => after === stage)) {
      const mounts = snapshot.mounts.filter(
        (mount) => Object.hasOwn(importer.understands, mount.type) && hasArrived(mount),
      );
      if (mounts.length > 0)
        await importer.copy(mounts, { ...this.#context, accessCheck: accessCheck ?? new AccessCheck(run, copier) });
    }
    await run.record.save();
  }

  /** Follows the aliases, and precedes the logins that the memberships restrict. */
  async copyMemberships(accessCheck: AccessCheck): Promise<void> {
    for (const [entity, reason] of await copyMemberships(this.#context)) accessCheck.incomplete.set(entity, reason);
  }

  /** Completes the count of each mount, and reports the gaps. */
  async finish(plan: Plan, outcome: Outcome): Promise<void> {
    const { run, copier, snapshot, hasArrived, tally, plans } = this.#context;
    const mounts = plan.mounts.filter(({ mount }) => copier.results.get(mountItemPath(mount))?.state !== "failed");
    await proveSecrets(this.#context, { source: this.#complete.secrets, plan: { ...plan, mounts }, outcome });
    this.#countSettings();
    for (const note of pluginNotes(run.from.items.values())) tally({ path: "sys/" }).notes.add(note);
    for (const mount of snapshot.mounts.filter((each) => this.#arrivals.isSelected(each))) {
      if (hasArrived(mount)) countUnknownRows(mount, ROW_IMPORTERS, tally(mount));
      else tally(mount).left("rows", "the mount did not arrive", mount.rows.count());
    }
    const paths = new Set(snapshot.mounts.map(({ path }) => path));
    for (const [path, { selected }] of mountItems(run.from)) {
      if (selected && !paths.has(path))
        tally({ path }).gap("mounts", path, "the source has mounted it after the snapshot");
    }
    for (const gap of gapsOf(this.tallies)) run.gaps.reported.push(gap);
    this.outdated =
      (await this.#checkSelection()) ??
      (plans ? undefined : await this.#checkSource(run.source, this.#complete.download));
    for (const gap of await madeHere(run, { copier, secrets: plan, before: this.#before })) run.gaps.reported.push(gap);
    if (this.outdated !== undefined) run.gaps.reported.push({ path: "snapshot", reason: this.outdated });
  }

  /** Allows the cut-over. It is the last write. */
  async prove({ sealing = false }: { readonly sealing?: boolean } = {}): Promise<void> {
    const { root, snapshot, rotations } = this.#context;
    await put(root, "sys/move/proof", {
      snapshot_index: snapshot.index,
      snapshot_time: new Date(this.#currentMs),
      mounts: proofLines(this.tallies),
      rotations: Object.fromEntries([...rotations].map(([path, dueMs]) => [path, new Date(dueMs)])),
      voters: this.#voters,
      sealing,
    });
  }

  /**
   * Compares the snapshot with the active node of the source again, right before that node is sealed. If a client has written,
   * it withdraws the proof and returns the reason.
   */
  async confirm(node: PacedApi, download: Download): Promise<string | undefined> {
    for (let round = 0; round < CONFIRMATIONS_MAX; round++) {
      const change = await this.#checkSource(node, download);
      if (change !== undefined) {
        await withdrawProof(this.#complete.root, this.#complete.snapshot.index);
        return change;
      }
      await this.prove({ sealing: true });
      if (await isAtIndex(node, this.#currentIndex)) break;
    }
    return undefined;
  }

  /** Counts the objects that came through the API, unless a row importer has counted them. */
  #countSettings(): void {
    const { run, copier, tally } = this.#context;
    const counted = new Map([...this.tallies].map(([path, { counts }]) => [path, new Set(counts.keys())]));
    for (const item of run.from.items.values()) {
      const path = item.kind.stage === "mount" ? mountPathOf(item) : item.mount;
      const state = copier.results.get(item.path)?.state;
      if (!item.selected || state === "default" || counted.get(path)?.has(item.kind.what)) continue;
      if (state === "equal") tally({ path }).copied("settings");
      else tally({ path }).left("settings", "they failed, differ or were left out, as the report lists");
    }
  }

  /** With `-only`, the mounts that earlier imports have brought stay as their older snapshots had them. */
  async #checkSelection(): Promise<string | undefined> {
    const { run, snapshot, hasArrived } = this.#context;
    const paths = new Set(snapshot.mounts.filter(hasArrived).map(({ path }) => path));
    const behind = this.#complete.isEverything ? [] : run.record.snapshotMounts.filter((path) => !paths.has(path));
    run.record.snapshotMounts = [...paths, ...behind];
    await run.record.save();
    if (behind.length === 0) return undefined;
    return `-only excludes ${behind.length} mounts that an earlier import has brought, such as ${behind[0]}. The last import must include them.`;
  }

  async #checkSource(source: PacedApi, download: Download): Promise<string | undefined> {
    const { snapshot, hasArrived, progress, rotations } = this.#context;
    const startMs = nodeClock.wallMs();
    const later = await laterChanges(source, {
      snapshot,
      index: this.#currentIndex,
      download,
      progress,
      mounts: snapshot.mounts.filter(hasArrived),
    });
    if (later === undefined) {
      return `The source may have changed since the snapshot, and saving another one to compare with has failed. The token needs read on ${SNAPSHOT_PATH}, and TMPDIR needs room.`;
    }
    // The copies may have the old passwords, so the cut-over must rotate them.
    for (const path of later.rotated) rotations.set(path, startMs);
    const changes = later.counts;
    if (changes.size === 0) {
      this.#currentMs = startMs;
      this.#currentIndex = later.index;
      return undefined;
    }
    const places = [...changes].slice(0, 5).map(([path, count]) => `${count} in ${path}`);
    return `The source has changed rows since the snapshot: ${places.join(", ")}${changes.size > 5 ? ", and more" : ""}. Cut off its clients, and import again with a new snapshot.`;
  }
}
