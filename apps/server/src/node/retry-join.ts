/**
 * Lets a node join without an operator: it asks the members that `retry_join` names for a join token, and proves that it
 * can use the cluster's key services. Until the first cluster exists, each node waits for its initialisation, and asks the
 * others meanwhile.
 */
import { readFileSync } from "node:fs";
import { hasSnapshotState, NodeIdentity } from "@strongroom/cluster/node";
import { asError, decodeTextLoosely, type Entropy, type RuntimeParts, sleep } from "@strongroom/runtime";
import { type JoinLeader, requestJoinToken } from "@strongroom/seal";
import type { PemSource, RetryJoinConfig } from "../config/index.ts";
import { openKeyServices } from "../seal/configured-key-services.ts";
import type { NodeSettings } from "../settings/settings.ts";

export interface RetryJoinParts extends RuntimeParts {
  readonly entropy: Entropy;
}

const PAUSE_MS = 2_000;

export class RetryJoin {
  readonly #settings: NodeSettings;
  readonly #parts: RetryJoinParts;
  readonly #closed = new AbortController();
  /** The latest reason of each member, so that the log has each only once. */
  readonly #reasons = new Map<string, string>();

  constructor(settings: NodeSettings, parts: RetryJoinParts) {
    this.#settings = settings;
    this.#parts = parts;
  }

  /** True if this node may join: it has no cluster yet, neither another one nor its own. */
  get isPossible(): boolean {
    const { retryJoin, joinToken, dataDirectory } = this.#settings;
    return retryJoin.length > 0 && joinToken === undefined && !hasCluster(dataDirectory);
  }

  /** The latest reason of each member for not admitting this node. */
  get refusals(): readonly string[] {
    return [...this.#reasons].map(([address, reason]) => (reason.includes(address) ? reason : `${address}: ${reason}`));
  }

  /** Asks each member once. Without a key service, no member can admit this node. */
  async ask(): Promise<string | undefined> {
    const { settings, parts } = { settings: this.#settings, parts: this.#parts };
    if (settings.seal.keyServices.length === 0) return undefined;
    const keyServices = openKeyServices(settings.seal, parts);
    try {
      for (const config of settings.retryJoin) {
        if (config.leaderApiAddress === settings.apiAddress) continue;
        try {
          return await requestJoinToken(leaderOf(config), { ...parts, nodeName: settings.name, keyServices });
        } catch (thrown) {
          this.#log(config.leaderApiAddress, asError(thrown).message);
        }
      }
      return undefined;
    } finally {
      await keyServices.close();
    }
  }

  /**
   * Repeats `ask` until there is a token; undefined if this node was initialised, or if this is closed. `check` runs after
   * each round without a token, and ends the wait by throwing.
   */
  async untilAdmitted(check: () => Promise<void>): Promise<string | undefined> {
    while (!this.#closed.signal.aborted && this.isPossible) {
      const token = await this.ask();
      // A name for all members may lead to this node, which admits itself once it is initialised or restored.
      if (token !== undefined) return this.isPossible ? token : undefined;
      await check();
      await sleep(this.#parts.timers, PAUSE_MS, this.#closed.signal);
    }
    return undefined;
  }

  close(): void {
    this.#closed.abort();
  }

  #log(address: string, reason: string): void {
    if (this.#reasons.get(address) === reason) return;
    this.#reasons.set(address, reason);
    this.#parts.logger.info("a member did not admit this node; trying again", { address, reason });
  }
}

/** True if the node is a member, or was restored. It then joins no cluster, and waits for no join token. */
export function hasCluster(dataDirectory: string): boolean {
  return NodeIdentity.open(dataDirectory).membership !== undefined || hasSnapshotState(dataDirectory);
}

/** Reads the files each time, since they may appear or change. */
export function leaderOf({ leaderApiAddress, ca, cert, key, serverName }: RetryJoinConfig): JoinLeader {
  const read = (source: PemSource | undefined): string | undefined =>
    source === undefined || "pem" in source ? source?.pem : decodeTextLoosely(readFileSync(source.file));
  return { apiAddress: leaderApiAddress, ca: read(ca), cert: read(cert), key: read(key), serverName };
}
