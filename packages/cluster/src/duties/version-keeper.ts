/**
 * Raises the cluster's version. Runs in one worker of each node and acts on the leader's, once every member, learners
 * included, is online and reports support for a newer version. The command is guarded by the membership that was
 * checked, so that no node of the previous release can join in between. Up to that release's version it waits for no member.
 */
import { PeriodicDuty } from "@strongroom/runtime";
import {
  equalRevisions,
  LeadershipLostError,
  NotCommittedError,
  PREVIOUS_RELEASE,
  type Revision,
  raiseClusterVersion,
  runTransaction,
} from "@strongroom/storage";
import type { ClusterClient } from "../port/cluster-client.ts";
import type { ClusterStatus } from "../port/cluster-status.ts";
import { commandWait, type DutyParts } from "../port/duty-parts.ts";
import { CLUSTER_VERSION_KEY, decodeClusterVersion } from "../state/cluster-version.ts";
import { MEMBERSHIP_KEY } from "../state/keys.ts";

export interface VersionKeeperOptions {
  readonly intervalMs: number;
}

export const DEFAULT_VERSION_KEEPING: VersionKeeperOptions = { intervalMs: 1_000 };

export interface VersionKeeperParts extends DutyParts {
  readonly client: Pick<ClusterClient, "status">;
}

/** The membership changed after it was checked. */
class MembershipChanged extends Error {}

export class VersionKeeper extends PeriodicDuty {
  readonly #parts: VersionKeeperParts;

  constructor(options: VersionKeeperOptions, parts: VersionKeeperParts) {
    super({ ...options, timers: parts.timers });
    this.#parts = parts;
  }

  /** Raises the version if it is due and this node leads. */
  protected override async pass(): Promise<void> {
    const { store, client, isOpen, logger } = this.#parts;
    if (!isOpen() || !store.isLeaderNode()) return;
    const { version, membership } = this.#read();
    const supported = Math.max(PREVIOUS_RELEASE.clusterVersion, supportedByAll(await client.status()));
    if (supported <= version) return;
    try {
      await this.#raise(supported, membership);
      logger.info("raised the cluster's version", { version: supported });
    } catch (error) {
      // After a full stop, a worker's first write raises it too.
      if (this.#read().version < supported) throw error;
    }
  }

  protected override failed(error: Error): void {
    const usual = [LeadershipLostError, NotCommittedError, MembershipChanged].some((kind) => error instanceof kind);
    if (usual || !this.#parts.isOpen()) return;
    this.#parts.logger.warn("the cluster's version could not be raised; retrying", { error });
  }

  #read(): { readonly version: number; readonly membership: Revision | undefined } {
    using snapshot = this.#parts.store.localSnapshot();
    const version = decodeClusterVersion(snapshot.get(CLUSTER_VERSION_KEY)?.value);
    return { version, membership: snapshot.get(MEMBERSHIP_KEY)?.revision };
  }

  async #raise(version: number, asked: Revision | undefined): Promise<void> {
    const { store } = this.#parts;
    const term = store.raftTerm();
    await runTransaction(
      store,
      (tx) => {
        tx.guardRaftTerm(term);
        const now = tx.get(MEMBERSHIP_KEY)?.revision;
        const same = asked === undefined || now === undefined ? asked === now : equalRevisions(asked, now);
        if (!same) throw new MembershipChanged();
        raiseClusterVersion(tx, version);
      },
      { mode: "write", ...commandWait(store, this.signal) },
    );
  }
}

/** 0 while a member is offline or has not reported its version. */
function supportedByAll({ members }: ClusterStatus): number {
  if (members.length === 0) return 0;
  return Math.min(...members.map(({ online, supportedVersion }) => (online ? (supportedVersion ?? 0) : 0)));
}
