/**
 * Starts a node's threads, and decides what a node without a cluster does first: it restores a backup, founds a cluster,
 * or joins one. A node that must join waits until it is admitted, and meanwhile cannot be initialised.
 */

import { backoffMs, type Metrics, type NodeCondition, StrongroomError, sleep } from "@strongroom/runtime";
import { nodeRandom } from "@strongroom/runtime/node";
import type { ServerConfig } from "../config/index.ts";
import { foundsCluster, joinTokenIn, type NodeSettings } from "../settings/settings.ts";
import { NOT_ADMITTED, RESTORING_BACKUP } from "./admission-conditions.ts";
import { askPeers, isInitialised } from "./initialised-peer.ts";
import { hasCluster, RetryJoin, type RetryJoinParts } from "./retry-join.ts";
import { NotAdmittedError, Supervisor } from "./supervisor.ts";
import type { SupervisorParts } from "./supervisor-parts.ts";
import type { WaitingListener } from "./waiting-listener.ts";

export interface StartedNode {
  readonly supervisor: Supervisor;
  /** Has the join token with which the node started. */
  readonly settings: NodeSettings;
}

interface AdmissionParts extends RetryJoinParts {
  readonly metrics: Metrics;
  readonly waiting: WaitingListener;
}

type StartWith = (changes: Partial<NodeSettings>) => Promise<StartedNode>;

class ClusterExistsError extends StrongroomError {
  readonly code = "join_refused";
}

const POLL_MS = 1000;
/** An attempt starts threads, and with a key service it also stores a token. */
const BACKOFF = { minMs: 2000, maxMs: 30_000 } as const;
/** The first attempt answers no probes, and none sees a new token. This is enough to call five members that are silent. */
const ATTEMPT_MS = 60_000;
const WITHOUT_CLUSTER = { initialized: false, sealed: true } as const;

export class Admission {
  readonly #config: ServerConfig;
  readonly #settings: NodeSettings;
  readonly #parts: AdmissionParts;
  readonly #retryJoin: RetryJoin;
  readonly #notAdmitted: NodeCondition;
  readonly #isFounder: boolean;
  /** The last reason to wait, so that the log has each only once. */
  #reason: string | undefined;
  /** A peer that has said that it is initialised. It counts until it says otherwise, so also while it is down. */
  #peer: string | undefined;
  /** True once an operator has told the waiting founder to create a separate cluster. */
  #isForced = false;

  constructor(config: ServerConfig, settings: NodeSettings, parts: AdmissionParts) {
    this.#config = config;
    this.#settings = settings;
    this.#parts = parts;
    this.#retryJoin = new RetryJoin(settings, parts);
    this.#notAdmitted = parts.metrics.condition(NOT_ADMITTED, parts.clock);
    this.#notAdmitted.clear();
    this.#isFounder = settings.joinToken === undefined && foundsCluster(config, settings.apiAddress);
  }

  /** Resolves when the workers are listening. Throws like `Supervisor.start`, and if a restore fails. */
  async start(parts: SupervisorParts): Promise<StartedNode> {
    const startWith: StartWith = async (changes) => {
      const settings = { ...this.#settings, ...changes };
      return { settings, supervisor: await Supervisor.start(settings, parts) };
    };
    try {
      await this.#awaitPeers();
      await this.#restore();
      const { joinToken, joinFile } = this.#settings;
      if (joinToken !== undefined || this.#hasCluster()) return await startWith({});
      await this.#askForCluster();
      const mustJoin = this.#isFounder ? this.#peer !== undefined : joinFile !== undefined;
      const token = (mustJoin ? joinTokenIn(joinFile) : undefined) ?? (await this.#retryJoin.ask());
      if (mustJoin || token !== undefined) return await this.#untilAdmitted(token, startWith);
      this.#reportPeer();
      return await startWith({});
    } finally {
      await this.#parts.waiting.close();
    }
  }

  /**
   * Joins the first member of `retry_join` that admits the running node, unless an operator initialises it before that.
   * Throws if the node must start again.
   */
  async joinLater(supervisor: Supervisor): Promise<void> {
    const token = await this.#retryJoin.untilAdmitted(async () => {
      // The peers may have been down when this node started. With a key service, one of them admits it soon.
      await this.#askForCluster();
      if (this.#hasCluster()) return;
      this.#reportPeer();
      const mustWait = this.#isFounder && !this.#isForced && this.#settings.seal.keyServices.length === 0;
      if (this.#peer === undefined || !mustWait) return;
      throw new ClusterExistsError(
        `${this.#peer} belongs to a cluster. Start this node again: it then waits for a join token.`,
      );
    });
    if (token === undefined) this.#notAdmitted.clear();
    else await supervisor.join(token);
  }

  close(): void {
    this.#retryJoin.close();
  }

  /** No operator watches a restore or a set-up by the configuration, so they wait while the silent peers could be a quorum. */
  async #awaitPeers(): Promise<void> {
    const { storage, initialRequests } = this.#config;
    if (!this.#isFounder || this.#hasCluster() || (!storage.restore && initialRequests.length === 0)) return;
    for (;;) {
      const silent = await this.#askForCluster();
      if (this.#peer !== undefined || 2 * silent.length <= storage.retryJoin.length) return this.#notAdmitted.clear();
      const reason = `this node founds no cluster while most nodes of retry_join are silent, since they may have one: start ${silent.join(", ")}, or remove those that are gone from the list`;
      this.#report(reason);
      await this.#parts.waiting.open({ reason, health: WITHOUT_CLUSTER });
      await sleep(this.#parts.timers, POLL_MS);
    }
  }

  async #restore(): Promise<void> {
    const { restore } = this.#config.storage;
    const { logger, metrics, clock, waiting } = this.#parts;
    if (restore === undefined) return;
    if (!this.#isFounder) {
      return logger.info(
        "not restoring: only the node whose api_addr is the first of retry_join restores, and the others join it; without retry_join, remove join_file to restore here",
      );
    }
    const restoring = metrics.condition(RESTORING_BACKUP, clock);
    if (!this.#hasCluster()) {
      restoring.raise();
      await waiting.open({ reason: "this node is restoring a backup", health: WITHOUT_CLUSTER }, { isStarting: true });
    }
    const { restoreAtStart } = await import("./restore-at-start.ts");
    await restoreAtStart(restore, this.#settings, this.#parts);
    restoring.clear();
  }

  /** Returns the peers without a clear answer. An unclear one, such as a proxy's error, is no sign. */
  async #askForCluster(): Promise<readonly string[]> {
    const answers = await askPeers(this.#settings, "sys/init");
    const isRevoked = answers.some(({ address, json }) => address === this.#peer && json !== undefined);
    this.#peer = answers.find(isInitialised)?.address ?? (isRevoked ? undefined : this.#peer);
    return answers.filter(({ json }) => json === undefined).map(({ address }) => address);
  }

  /** The workers of an uninitialised node refuse `init` while the condition is open. */
  #reportPeer(): void {
    if (this.#peer === undefined) this.#notAdmitted.clear();
    else this.#report(this.#withRefusals(`${this.#peer} of retry_join belongs to a cluster`));
  }

  async #untilAdmitted(first: string | undefined, startWith: StartWith): Promise<StartedNode> {
    const { joinFile, name } = this.#settings;
    const awaited =
      joinFile === undefined
        ? "this node waits until a member of retry_join admits it"
        : `this node waits for a join token in ${joinFile}: create one on a member with "strongroom operator raft join-token -name=${name}"`;
    const hint =
      this.#isFounder && this.#peer !== undefined
        ? `; ${this.#peer} belongs to a cluster, and only "strongroom operator init -force" creates a separate one`
        : "";
    let failures = 0;
    for (let joinToken = first; !this.#isForced; joinToken = joinTokenIn(joinFile) ?? (await this.#retryJoin.ask())) {
      if (joinToken === undefined) {
        await this.#wait(this.#withRefusals(`${awaited}${hint}`), BACKOFF.minMs);
        continue;
      }
      try {
        return await startWith({ joinToken, joinTimeoutMs: ATTEMPT_MS });
      } catch (error) {
        if (!(error instanceof NotAdmittedError)) throw error;
        const pauseMs = backoffMs({ random: nodeRandom }, { ...BACKOFF, failures: failures++ });
        await this.#wait(`this node was not admitted and tries again: ${error.message}`, pauseMs, error.code);
      }
    }
    // The condition stays open, so the workers too accept only a forced `init`.
    return startWith({ initialRequests: [] });
  }

  /** Answers probes for `pauseMs`, or until the join file changes. */
  async #wait(reason: string, pauseMs: number, code?: string): Promise<void> {
    const { logger, timers, waiting } = this.#parts;
    const { joinFile } = this.#settings;
    const before = joinTokenIn(joinFile);
    const onForcedInit = (client: string): void => {
      logger.warn("a client forces this node to create a separate cluster", { client });
      this.#isForced = true;
    };
    this.#report(reason, code);
    await waiting.open({ reason, health: WITHOUT_CLUSTER, onForcedInit: this.#isFounder ? onForcedInit : undefined });
    const isUnchanged = (): boolean => !this.#isForced && joinTokenIn(joinFile) === before;
    for (let ms = 0; ms < pauseMs && isUnchanged(); ms += POLL_MS) await sleep(timers, POLL_MS);
  }

  #report(reason: string, code?: string): void {
    this.#notAdmitted.raise({ name: "", detail: reason, code });
    if (this.#reason !== reason) this.#parts.logger.warn(reason);
    this.#reason = reason;
  }

  #withRefusals(reason: string): string {
    const { refusals } = this.#retryJoin;
    return refusals.length === 0 ? reason : `${reason}; the members do not admit it (${refusals.join("; ")})`;
  }

  #hasCluster(): boolean {
    return hasCluster(this.#settings.dataDirectory);
  }
}
