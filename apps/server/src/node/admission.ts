/**
 * Starts a node's threads, and decides what a node without a cluster does first: it restores a backup, founds a cluster,
 * or joins one. A node that must join waits until it is admitted, and meanwhile cannot be initialised.
 */

import { asError, backoffMs, StrongroomError, sleep } from "@strongroom/runtime";
import { nodeRandom } from "@strongroom/runtime/node";
import { notifyReady } from "@strongroom/runtime/service-manager";
import type { ServerConfig } from "../config/index.ts";
import { foundsCluster, joinTokenIn, type NodeSettings } from "../settings/settings.ts";
import { initialisedPeer } from "./initialised-peer.ts";
import { hasCluster, RetryJoin, type RetryJoinParts } from "./retry-join.ts";
import { NotAdmittedError, Supervisor, type SupervisorParts } from "./supervisor.ts";
import { WaitingListener } from "./waiting-listener.ts";

export interface StartedNode {
  readonly supervisor: Supervisor;
  /** Has the join token with which the node started. */
  readonly settings: NodeSettings;
}

class ClusterExistsError extends StrongroomError {
  readonly code = "join_refused";
}

const POLL_MS = 1000;
/** An attempt starts threads, and with a key service it also stores a token. */
const BACKOFF = { minMs: 2000, maxMs: 30_000 } as const;

export class Admission {
  readonly #config: ServerConfig;
  readonly #settings: NodeSettings;
  readonly #parts: RetryJoinParts;
  readonly #retryJoin: RetryJoin;
  readonly #listener: WaitingListener;
  readonly #isFounder: boolean;
  /** The last reason to wait, so that the log has each only once. */
  #reason: string | undefined;

  constructor(config: ServerConfig, settings: NodeSettings, parts: RetryJoinParts) {
    this.#config = config;
    this.#settings = settings;
    this.#parts = parts;
    this.#retryJoin = new RetryJoin(settings, parts);
    this.#listener = new WaitingListener(settings.listeners);
    this.#isFounder = settings.joinToken === undefined && foundsCluster(config, settings.apiAddress);
  }

  /** Resolves when the workers are listening. Throws like `Supervisor.start`, and if a restore fails. */
  async start(parts: Omit<SupervisorParts, "beforeListening">): Promise<StartedNode> {
    const startWith = async (joinToken: string | undefined): Promise<StartedNode> => {
      const settings = { ...this.#settings, joinToken };
      const beforeListening = (): void => this.#listener.close();
      return { settings, supervisor: await Supervisor.start(settings, { ...parts, beforeListening }) };
    };
    try {
      await this.#restore();
      const { joinToken, joinFile } = this.#settings;
      if (joinToken !== undefined || this.#hasCluster()) return await startWith(joinToken);
      const mustJoin = this.#isFounder ? (await this.#signOfCluster()) !== undefined : joinFile !== undefined;
      const token = (mustJoin ? joinTokenIn(joinFile) : undefined) ?? (await this.#retryJoin.ask());
      return await (mustJoin || token !== undefined ? this.#untilAdmitted(token, startWith) : startWith(undefined));
    } finally {
      this.#listener.close();
    }
  }

  /**
   * Joins the first member of `retry_join` that admits the running node, unless an operator initialises it before that.
   * Throws if the node must start again.
   */
  async joinLater(supervisor: Supervisor): Promise<void> {
    const token = await this.#retryJoin.untilAdmitted(async () => {
      // The peers may have been down when this node started. With a key service, one of them admits it soon.
      if (!this.#isFounder || this.#settings.seal.keyServices.length > 0) return;
      const peer = await initialisedPeer(this.#settings).catch(() => undefined);
      if (peer === undefined || this.#hasCluster()) return;
      throw new ClusterExistsError(
        `${peer} belongs to a cluster. Start this node again: it then waits for a join token.`,
      );
    });
    if (token !== undefined) await supervisor.join(token);
  }

  close(): void {
    this.#retryJoin.close();
  }

  async #restore(): Promise<void> {
    const { restore } = this.#config.storage;
    if (restore === undefined) return;
    if (!this.#isFounder) {
      return this.#parts.logger.info(
        "not restoring: only the node whose api_addr is the first of retry_join restores, and the others join it",
      );
    }
    if (!this.#hasCluster()) await this.#listener.open("this node is restoring a backup");
    const { restoreAtStart } = await import("./restore-at-start.ts");
    await restoreAtStart(restore, this.#settings, this.#parts);
  }

  /** Returns the address of an initialised peer. An unclear answer, such as a proxy's error, is no sign. */
  async #signOfCluster(): Promise<string | undefined> {
    const { logger } = this.#parts;
    const peer = await initialisedPeer(this.#settings).catch((thrown: unknown) => {
      logger.warn("a peer did not say whether the cluster exists", { error: asError(thrown) });
      return undefined;
    });
    if (peer !== undefined) logger.warn("the cluster exists, so this node joins it and founds none", { peer });
    return peer;
  }

  async #untilAdmitted(
    first: string | undefined,
    startWith: (joinToken: string) => Promise<StartedNode>,
  ): Promise<StartedNode> {
    const { joinFile, name } = this.#settings;
    let failures = 0;
    for (let token = first; ; token = joinTokenIn(joinFile) ?? (await this.#retryJoin.ask())) {
      if (token === undefined) {
        await this.#wait(
          joinFile === undefined
            ? "this node waits until a member of retry_join admits it"
            : `this node waits for a join token in ${joinFile}: create one on a member with "strongroom operator raft join-token -name=${name}"`,
          BACKOFF.minMs,
        );
        continue;
      }
      try {
        return await startWith(token);
      } catch (error) {
        if (!(error instanceof NotAdmittedError)) throw error;
        const pauseMs = backoffMs({ random: nodeRandom }, { ...BACKOFF, failures: failures++ });
        await this.#wait(`this node was not admitted and tries again: ${error.message}`, pauseMs);
      }
    }
  }

  /** Answers probes for `pauseMs`, or until the join file changes. */
  async #wait(reason: string, pauseMs: number): Promise<void> {
    const { logger, timers } = this.#parts;
    const { joinFile } = this.#settings;
    const before = joinTokenIn(joinFile);
    await this.#listener.open(reason);
    if (this.#reason === undefined) notifyReady(process.env, logger);
    if (this.#reason !== reason) logger.warn(reason);
    this.#reason = reason;
    for (let ms = 0; ms < pauseMs && joinTokenIn(joinFile) === before; ms += POLL_MS) await sleep(timers, POLL_MS);
  }

  #hasCluster(): boolean {
    return hasCluster(this.#settings.dataDirectory);
  }
}
