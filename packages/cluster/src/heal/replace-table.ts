/**
 * Replaces a node's damaged table by a member's snapshot, before the replica starts. The node takes no part in Raft
 * meanwhile, as if it were down. Its log stays, with term, vote and all acknowledged entries that the snapshot does not
 * cover. The old table is removed only when the new one is complete and verified.
 */
import { renameSync, rmSync } from "node:fs";
import type { Readable } from "node:stream";
import { NO_NODE, type NodeId, type SnapshotMetadata } from "@strongroom/raft";
import { asError, type RuntimeParts, sleep, utf8 } from "@strongroom/runtime";
import { syncDirectory } from "@strongroom/storage";
import { SnapshotRefusedError } from "../snapshot/errors.ts";
import { SnapshotSink } from "../snapshot/sink.ts";
import { receiveSnapshot } from "../snapshot/snapshot-transfer.ts";
import type { ReceivedSnapshot } from "../snapshot/types.ts";
import { sealedAuthenticator } from "../state/authenticator.ts";
import { type GenerationStore, INITIAL_GENERATION } from "../state/generation-store.ts";
import { isReachableAddress } from "../transport/address.ts";
import type { NodeStatusMessage } from "../transport/message.ts";
import type { PeerTransport } from "../transport/transport.ts";
import { openInlineWal } from "../wal/inline-wal.ts";
import type { InstalledSnapshot, WalContents } from "../wal/types.ts";
import type { WalDisk } from "../wal/wal-disk.ts";
import { requestState } from "./state-request.ts";

export interface FetchParts extends RuntimeParts {
  readonly wal: WalContents;
  readonly clusterId: string;
  readonly generations: GenerationStore;
  /** Must have no listener. It serves only this purpose. */
  readonly transport: PeerTransport;
}

const PAUSE_MS = 250;
/** A member opens its stream right after it has answered, and then sends without a pause. */
const STALL_MS = 15_000;

/** Learns the members from their reports, since the rows that name them may be unreadable. */
export class StateFetch {
  readonly #parts: FetchParts;
  readonly #members = new Map<NodeId, NodeStatusMessage>();
  readonly #reasons = new Map<NodeId, string>();
  #awaited: { readonly from: NodeId; readonly resolve: (stream: Readable) => void } | undefined;

  constructor(parts: FetchParts) {
    this.#parts = parts;
    const ignore = (): void => {};
    parts.transport.listen({
      onMessages: (from, _wallMs, messages) => {
        for (const message of messages) if (message.type === "node-status") this.#heard(from, message);
      },
      onSnapshotStream: (from, stream) => {
        if (this.#awaited?.from === from) this.#awaited.resolve(stream);
        else stream.destroy();
        this.#awaited = undefined;
      },
      onPeerUp: ignore,
      onPeerDown: ignore,
      onRemoved: ignore,
    });
  }

  get hasHeardMembers(): boolean {
    return this.#members.size > 0;
  }

  /** Builds a new generation. Undefined if no member began to send a usable snapshot within `patienceMs`. */
  async run(patienceMs: number): Promise<ReceivedSnapshot | undefined> {
    const { clock, timers, logger } = this.#parts;
    const deadlineMs = clock.monotonicMs() + patienceMs;
    while (clock.monotonicMs() < deadlineMs) {
      await sleep(timers, PAUSE_MS);
      // Only an unsealed member signs its snapshot, which spares this node an attestation.
      const members = [...this.#members].sort(([, a], [, b]) => Number(a.sealed) - Number(b.sealed));
      for (const [from] of members) {
        try {
          return await this.#fetch(from);
        } catch (thrown) {
          const reason = asError(thrown).message;
          if (this.#reasons.get(from) !== reason) logger.warn("a member did not send its state", { from, reason });
          this.#reasons.set(from, reason);
        }
      }
    }
    return undefined;
  }

  #heard(from: NodeId, status: NodeStatusMessage): void {
    if (!isReachableAddress(status.clusterAddress)) return;
    this.#members.set(from, status);
    this.#parts.transport.setPeers(
      [...this.#members].map(([id, { clusterAddress }]) => ({ id, address: clusterAddress })),
    );
  }

  async #fetch(from: NodeId): Promise<ReceivedSnapshot> {
    const { wal, clusterId, generations, transport, timers } = this.#parts;
    // The signature is verified when the node is unsealed.
    const sink = new SnapshotSink({ clusterId: utf8(clusterId) }, { generations, authenticator: sealedAuthenticator });
    const arrival = Promise.withResolvers<Readable | undefined>();
    let stream: Readable | undefined;
    let hasMoved = true;
    const stopWatching = timers.every(STALL_MS, () => {
      arrival.resolve(undefined);
      if (!hasMoved) stream?.destroy();
      hasMoved = false;
    });
    try {
      this.#awaited = { from, resolve: arrival.resolve };
      await requestState(transport, from, { leastIndex: wal.base.index, sends: true });
      stream = await arrival.promise;
      if (stream === undefined) throw new SnapshotRefusedError("Its snapshot did not arrive.");
      for await (const chunk of (await receiveSnapshot(stream)).content) {
        hasMoved = true;
        await sink.write(chunk);
      }
      if (sink.header !== undefined && !fits(wal, sink.header.metadata))
        throw new SnapshotRefusedError("Its snapshot contradicts the committed entries of this node's log.");
      return await sink.finish();
    } catch (error) {
      stream?.destroy();
      await sink.abort();
      throw error;
    } finally {
      this.#awaited = undefined;
      stopWatching();
    }
  }
}

/**
 * Makes a fetched generation the node's state; the log must be recovered again afterwards. After a crash in between,
 * the table is the old one, the new one, or missing, which counts as damage.
 */
export async function switchTable(
  installed: InstalledSnapshot,
  parts: {
    readonly directory: string;
    readonly wal: WalContents;
    readonly walDisk: WalDisk;
    readonly generations: Pick<GenerationStore, "path">;
  },
): Promise<void> {
  const { directory, wal, walDisk, generations } = parts;
  const { index, term } = installed.metadata;
  if (termAt(wal, index) === term) {
    // Entries above the snapshot may be acknowledged, and a record of the snapshot would drop them.
    const path = generations.path(wal.installed?.generation ?? INITIAL_GENERATION);
    rmSync(path, { recursive: true, force: true });
    renameSync(generations.path(installed.generation), path);
    syncDirectory(directory);
    return;
  }
  // The log ends below the snapshot or conflicts with it, so no entry above it can be committed (Raft thesis §5.1).
  const voted = term > wal.hardState.term ? { term, vote: NO_NODE } : wal.hardState;
  const synced = Promise.withResolvers<unknown>();
  const events = { onSynced: synced.resolve, onFatal: synced.reject };
  const log = openInlineWal(wal, { schedule: queueMicrotask }, { disk: walDisk, events });
  log.append({ token: 1, hardState: { ...voted, commit: index }, entries: [], installed });
  await synced.promise;
  await log.close();
}

function fits(wal: WalContents, { index, term }: SnapshotMetadata): boolean {
  return termAt(wal, index) === term || index > Math.max(wal.hardState.commit, wal.base.index);
}

function termAt({ base, entries }: WalContents, index: number): number | undefined {
  return index === base.index ? base.term : entries[index - base.index - 1]?.term;
}
