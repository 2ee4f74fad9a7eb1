/**
 * Creates a new cluster of one node from a snapshot. The old cluster's identity is left out: its members, removed
 * nodes, join tokens, proposers, checkpoint and id, so that nothing that its nodes send or signed is valid in the new
 * one. The log starts above the snapshot's index, at which the changed rows are written. The restore takes effect when
 * the log exists.
 */
import { type ConfState, EMPTY_CONF_STATE, type NodeId, toIndex } from "@strongroom/raft";
import { assert, equalBytes, present, utf8 } from "@strongroom/runtime";
import {
  CLUSTER_KEY,
  decodeRow,
  decodeTimeline,
  encodeHold,
  encodeRow,
  encodeTimeline,
  FIRST_REPLICATED_KIND,
  HOLD_KEY,
  KEY_KIND,
  KEYRING_KEY,
  OLD_MEMBERS_KEY,
  OLD_NAMES_KEY,
  RECOVERED_KEY,
  RESTORES_KEY,
  SEAL_RECORD_KEY,
  SUCCESSION_KEY,
  type TableOp,
  TIMELINE_KEY,
  type TimelineRow,
  UNKNOWN_MEMBER,
} from "@strongroom/storage";
import { decodeJoinTokenRow } from "../membership/join-token.ts";
import { SnapshotRefusedError } from "../snapshot/errors.ts";
import { SnapshotParser, type SnapshotRow } from "../snapshot/parser.ts";
import type { SnapshotHeader } from "../snapshot/types.ts";
import { stateOf } from "../snapshot/unarchive.ts";
import { CHECKPOINT_KEY } from "../state/checkpoint.ts";
import {
  CLUSTER_VERSION_KEY,
  decodeClusterVersion,
  encodeClusterVersion,
  SUPPORTED_VERSION,
} from "../state/cluster-version.ts";
import { CHAIN_START } from "../state/entry-chain.ts";
import type { GenerationBuild, GenerationStore } from "../state/generation-store.ts";
import { MEMBERSHIP_KEY, REPLICA_STATE_KEY } from "../state/keys.ts";
import { decodeNodeRecord, encodeNodeRecord, type NodeRecord, nodeIdOfKey, nodeKey } from "../state/node-record.ts";
import { encodeOrigin, ORIGIN_KEY, type SnapshotTrailer } from "../state/origin.ts";
import { encodeLogSignatures, type LogSignature, REPLAYED_LOG_KEY } from "../state/replayed-log.ts";
import { decodeReplicaState, encodeReplicaState } from "../state/replica-state.ts";
import { hashRow, RowDigest } from "../state/row-digest.ts";
import { createWal } from "../wal/recovery.ts";
import type { WalDisk } from "../wal/wal-disk.ts";
import type { Replay } from "./replay.ts";

export interface RestoreOptions {
  /** The id of the new cluster's only node; drawn for this purpose. */
  readonly nodeId: NodeId;
  readonly node: NodeRecord;
  /** Returns the cluster's row with a new id. */
  readonly renewCluster: (clusterRecord: Uint8Array) => Uint8Array;
  /** Reads the id in a cluster's row, as a UUID. */
  readonly clusterIdOf: (clusterRecord: Uint8Array) => string;
  /** The time of the restore, which the new cluster records for its hold and its reconciliation. */
  readonly restoredMs: number;
  /** The stream is the state of a survivor, so the release of the new cluster stops the old one's nodes. */
  readonly isRecovery?: boolean | undefined;
  /** Set if the stream is the state after this replay, whose signatures then stand for it. */
  readonly replay?: Pick<Replay, "trailer" | "signature"> | undefined;
  /** Set if the state is that of a moment of an archive, and not of a file that the operator has named. */
  readonly moment?: ArchivedMoment | undefined;
  /** Called when the whole snapshot was verified, before it takes effect. An error cancels the restore. */
  readonly approve?:
    | ((found: { readonly trailer: SnapshotTrailer; readonly sealRecord: Uint8Array }) => Promise<void>)
    | undefined;
}

interface ArchivedMoment {
  /** On the wall, and in log time. */
  readonly atMs: number;
  readonly logTimeMs: number;
  readonly isNewest: boolean;
  readonly isClosed: boolean;
  readonly signatures: readonly LogSignature[];
}

export interface Restored {
  readonly header: SnapshotHeader;
  readonly trailer: SnapshotTrailer;
}

export interface RestoreParts {
  readonly generations: GenerationStore;
  /** Must be empty. */
  readonly walDisk: WalDisk;
}

const BATCH_BYTES = 1024 * 1024;
const DROPPED_KINDS: ReadonlySet<number> = new Set([KEY_KIND.node, KEY_KIND.joinToken, KEY_KIND.removedNode]);
const DROPPED_KEYS = [
  MEMBERSHIP_KEY,
  CHECKPOINT_KEY,
  HOLD_KEY,
  OLD_MEMBERS_KEY,
  OLD_NAMES_KEY,
  RECOVERED_KEY,
  SUCCESSION_KEY,
];

/**
 * Restores a snapshot as the state of a new node, on hold. Throws `SnapshotDamagedError` or `SnapshotRefusedError` and then
 * leaves nothing behind. A signature is verified when the node is unsealed; without one, the caller is responsible for
 * the snapshot's origin.
 */
export async function restoreSnapshot(
  stream: AsyncIterable<Uint8Array>,
  options: RestoreOptions,
  parts: RestoreParts,
): Promise<Restored> {
  const restore = new Restore(options, parts);
  try {
    for await (const bytes of stateOf(stream)) await restore.write(bytes);
    return await restore.finish();
  } catch (error) {
    await restore.abort();
    throw error;
  }
}

class Restore {
  readonly #options: RestoreOptions;
  readonly #parts: RestoreParts;
  readonly #parser = new SnapshotParser();
  readonly #digest = new RowDigest();
  #build: GenerationBuild | undefined;
  #ops: TableOp[] = [];
  #opsBytes = 0;
  /** Rows that the new ones are derived from. */
  #state: Uint8Array | undefined;
  #cluster: Uint8Array | undefined;
  #sealRecord: Uint8Array | undefined;
  #timeline: Uint8Array | undefined;
  #restores: Uint8Array = new Uint8Array(0);
  /** The names of the snapshot's members by id. A node has none until it has announced itself. */
  readonly #members = new Map<number, string | undefined>();
  #hasKeyring = false;
  #joinableUntilMs = 0;

  constructor(options: RestoreOptions, parts: RestoreParts) {
    this.#options = options;
    this.#parts = parts;
  }

  async write(bytes: Uint8Array): Promise<void> {
    const rows = this.#parser.push(bytes);
    const { header } = this.#parser;
    if (header === undefined) return;
    this.#build ??= await this.#parts.generations.build(toIndex(header.metadata.index + 1));
    for (const row of rows) this.#take(row);
    if (this.#opsBytes >= BATCH_BYTES) await this.#writeBatch(this.#build);
  }

  async finish(): Promise<Restored> {
    const { header, trailer } = this.#parser.finish();
    const build = present(this.#build, "a snapshot with a header is being built");
    const confState: ConfState = { ...EMPTY_CONF_STATE, voters: [this.#options.nodeId] };
    const metadata = { index: toIndex(header.metadata.index + 1), term: header.metadata.term, confState };
    const signed = this.#options.replay?.trailer ?? trailer;
    this.#beginAnew(metadata, header, signed);
    await this.#options.approve?.({
      trailer: signed,
      sealRecord: present(this.#sealRecord, "the cluster was initialised"),
    });
    await this.#writeBatch(build);
    await build.complete();
    createWal(
      this.#parts.walDisk,
      { nodeId: this.#options.nodeId, clusterId: new Uint8Array(0) },
      { installed: { metadata, generation: build.name } },
    );
    return { header, trailer };
  }

  async abort(): Promise<void> {
    await this.#build?.abort();
  }

  #take({ key, value }: SnapshotRow): void {
    if ((key[0] as number) < FIRST_REPLICATED_KIND) {
      if (equalBytes(key, REPLICA_STATE_KEY)) this.#state = value;
      return;
    }
    const member = key[0] === KEY_KIND.node ? nodeIdOfKey(key) : undefined;
    if (member !== undefined) this.#members.set(member, decodeNodeRecord(decodeRow(value).value)?.name || undefined);
    const token = key[0] === KEY_KIND.joinToken ? decodeJoinTokenRow(decodeRow(value).value) : undefined;
    if (token && !token.used) this.#joinableUntilMs = Math.max(this.#joinableUntilMs, token.expiresAtMs);
    if (DROPPED_KINDS.has(key[0] as number) || DROPPED_KEYS.some((each) => equalBytes(key, each))) return;
    if (equalBytes(key, CLUSTER_VERSION_KEY)) {
      requireKnown(decodeClusterVersion(decodeRow(value).value));
      return;
    }
    if (equalBytes(key, CLUSTER_KEY)) this.#cluster = decodeRow(value).value;
    else if (equalBytes(key, RESTORES_KEY)) this.#restores = decodeRow(value).value;
    else if (equalBytes(key, TIMELINE_KEY)) this.#timeline = decodeRow(value).value;
    else this.#keep(key, value);
  }

  #keep(key: Uint8Array, value: Uint8Array): void {
    if (equalBytes(key, SEAL_RECORD_KEY)) this.#sealRecord = decodeRow(value).value;
    this.#hasKeyring ||= equalBytes(key, KEYRING_KEY);
    this.#digest.add(hashRow(key, value));
    this.#put(key, value);
  }

  /** The rows that differ between the new cluster and the old one. */
  #beginAnew(
    { index, term, confState }: SnapshotHeader["metadata"],
    { logTimeMs }: SnapshotHeader,
    trailer: SnapshotTrailer,
  ): void {
    if (this.#cluster === undefined || this.#sealRecord === undefined || !this.#hasKeyring) {
      throw new SnapshotRefusedError(
        "The snapshot comes from a cluster that was never initialised: there is nothing to restore.",
      );
    }
    const { nodeId, node, renewCluster, restoredMs, replay } = this.#options;
    const moment = { snapshotMs: logTimeMs, reachedArchiveEnd: replay && this.#options.moment?.isNewest };
    const row = (value: Uint8Array) => encodeRow({ revision: { index, position: 0 }, term: 0, value });
    const cluster = renewCluster(this.#cluster);
    this.#keep(CLUSTER_KEY, row(cluster));
    // As at an init: this node is the only member, and the rows below have the newest formats.
    this.#keep(CLUSTER_VERSION_KEY, row(encodeClusterVersion(SUPPORTED_VERSION)));
    this.#keep(nodeKey(nodeId), row(encodeNodeRecord(node)));
    const hold = encodeHold({ ...moment, restoredMs });
    this.#keep(HOLD_KEY, row(hold));
    if (this.#options.isRecovery) this.#keep(RECOVERED_KEY, row(this.#cluster));
    this.#keep(RESTORES_KEY, row(Uint8Array.of(...this.#restores, ...hold)));
    if (this.#joinableUntilMs > logTimeMs) this.#members.set(UNKNOWN_MEMBER, undefined);
    this.#keep(OLD_MEMBERS_KEY, row(utf8([...this.#members.keys()].join())));
    this.#keep(OLD_NAMES_KEY, row(utf8(JSON.stringify(Object.fromEntries(this.#members)))));
    const timeline = this.#newTimeline({ old: this.#cluster, renewed: cluster }, { index: index - 1, logTimeMs });
    this.#keep(TIMELINE_KEY, row(encodeTimeline(timeline)));
    const { epochRevision } = decodeReplicaState(present(this.#state, "a valid snapshot has its replica's position"));
    const state = {
      appliedIndex: index,
      appliedTerm: term,
      logTimeMs,
      chain: CHAIN_START,
      digest: this.#digest.bytes(),
      epochRevision,
      confState,
    };
    this.#put(REPLICA_STATE_KEY, encodeReplicaState(state));
    // An unsigned snapshot has the same standing as the first state of a new cluster: it is trusted without proof.
    const signed = trailer.mac.length === 0 ? undefined : trailer;
    this.#put(ORIGIN_KEY, encodeOrigin({ index, chain: CHAIN_START, trailer: signed }));
    const signatures = [replay?.signature ?? [], this.#options.moment?.signatures ?? []].flat();
    if (signatures.length > 0) this.#put(REPLAYED_LOG_KEY, encodeLogSignatures(signatures));
  }

  /** The new cluster's timeline leaves that of the snapshot after the restored state. */
  #newTimeline(
    clusters: { readonly old: Uint8Array; readonly renewed: Uint8Array },
    state: { readonly index: number; readonly logTimeMs: number },
  ): TimelineRow {
    const { clusterIdOf, restoredMs, moment } = this.#options;
    const [oldId, id] = [clusterIdOf(clusters.old), clusterIdOf(clusters.renewed)];
    const parentId = decodeTimeline(this.#timeline, oldId)?.id ?? oldId;
    return {
      id,
      clusterId: id,
      role: "copy",
      sinceMs: restoredMs,
      parent: { id: parentId, index: state.index, logTimeMs: moment?.logTimeMs ?? state.logTimeMs, cause: "restore" },
      restored: { completeMs: moment?.atMs ?? state.logTimeMs, isClosed: moment?.isClosed ?? false },
    };
  }

  #put(key: Uint8Array, value: Uint8Array): void {
    this.#ops.push({ type: "put", key, value });
    this.#opsBytes += key.length + value.length;
  }

  async #writeBatch(build: GenerationBuild): Promise<void> {
    const ops = this.#ops;
    this.#ops = [];
    this.#opsBytes = 0;
    assert(ops.length > 0, "a batch holds something");
    await build.table.write(ops);
  }
}

function requireKnown(version: number): void {
  if (version <= SUPPORTED_VERSION) return;
  const what = version === Number.POSITIVE_INFINITY ? "unknown" : String(version);
  throw new SnapshotRefusedError(
    `The version of the snapshot's cluster is ${what}; this software supports ${SUPPORTED_VERSION}. Restore it with newer software.`,
  );
}
