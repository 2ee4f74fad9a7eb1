/**
 * Keeps a worker from writing into data whose version is below that of the previous release, as it is after an upgrade by a
 * full stop. Every write has at least that release's formats, so the version rises first, and a program that would misread
 * the write stops before it. No member is asked: one that supports less is refused when it connects.
 */
import type { Logger } from "@strongroom/runtime";
import {
  CLUSTER_VERSION_KEY,
  type CommandDraft,
  decodeClusterVersion,
  OutcomeUnknownError,
  PREVIOUS_RELEASE,
  raiseClusterVersion,
  type SnapshotReader,
  Transaction,
  UnavailableError,
  type Verdict,
  type WaitOptions,
} from "@strongroom/storage";

export interface VersionFloorParts {
  readonly localSnapshot: () => SnapshotReader;
  /** Commits without waiting for the floor, and resolves when a local snapshot shows the outcome. */
  readonly commit: (draft: CommandDraft, options: WaitOptions) => Promise<Verdict>;
  readonly logger: Logger;
}

const NOT_RAISED = "the cluster's version could not be raised after the upgrade; nothing was written, try again";

export class VersionFloor {
  readonly #parts: VersionFloorParts;
  #isReached = false;

  constructor(parts: VersionFloorParts) {
    this.#parts = parts;
  }

  /** Undefined once the version is high enough. Rejects with errors that say that the caller's write was not sent. */
  wait(options: WaitOptions): Promise<void> | undefined {
    const draft = this.#raising();
    return draft && this.#raise(draft, options);
  }

  /** Several workers may try at once. The first command wins, and the others lose a conflict. */
  async #raise(draft: CommandDraft, options: WaitOptions): Promise<void> {
    const verdict = await this.#parts.commit(draft, options).catch((cause: unknown) => {
      throw cause instanceof OutcomeUnknownError ? new UnavailableError(NOT_RAISED, { cause }) : cause;
    });
    if (verdict.outcome === "applied")
      this.#parts.logger.info("raised the cluster's version before this release's first write", {
        version: PREVIOUS_RELEASE.clusterVersion,
      });
    if (this.#raising() !== undefined) throw new UnavailableError(NOT_RAISED);
  }

  /** The command that raises the version; undefined if none is needed. */
  #raising(): CommandDraft | undefined {
    if (this.#isReached) return undefined;
    using snapshot = this.#parts.localSnapshot();
    const version = decodeClusterVersion(snapshot.get(CLUSTER_VERSION_KEY)?.value);
    this.#isReached = version >= PREVIOUS_RELEASE.clusterVersion;
    if (this.#isReached) return undefined;
    const tx = new Transaction(snapshot);
    raiseClusterVersion(tx, PREVIOUS_RELEASE.clusterVersion);
    return tx.draft();
  }
}
