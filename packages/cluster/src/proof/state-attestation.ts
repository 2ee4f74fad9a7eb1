/**
 * An unsealed node's attestation of its own state: its position and the SHA-256 of all rows, in the form of a
 * snapshot's header and trailer and signed like one. A node with the same rows at the same index gets the same digest,
 * so nothing else is sent. Request: version u8 (1), u48 minimum index. Response: version u8 (1), bytes header, bytes
 * trailer.
 */
import { toNodeId } from "@strongroom/raft";
import { ByteReader, ByteWriter, utf8 } from "@strongroom/runtime";
import { UnavailableError } from "@strongroom/storage";
import type { ClusterClient } from "../port/cluster-client.ts";
import type { WorkerStore } from "../port/worker-store.ts";
import { decodeHeader, decodeTrailer, encodeHeader, encodeTrailer } from "../snapshot/payload.ts";
import { SnapshotSource } from "../snapshot/source.ts";
import type { SnapshotHeader, SnapshotSigner } from "../snapshot/types.ts";
import type { SnapshotTrailer } from "../state/origin.ts";

/** The name is part of the wire protocol. */
export const STATE_ATTESTATION_METHOD = "state.testimony";

export interface Attestation {
  readonly header: SnapshotHeader;
  readonly trailer: SnapshotTrailer;
}

export interface AttestationParts {
  readonly store: Pick<WorkerStore, "nodeId" | "clock" | "stateAt">;
  readonly client: Pick<ClusterClient, "serve">;
  /** Undefined while sealed. */
  readonly signer: SnapshotSigner;
}

const VERSION = 1;
const WAIT_TIMEOUT_MS = 10_000;

/** Answers other members' requests one at a time, since each answer reads the whole state. */
export function serveAttestations({ store, client, signer }: AttestationParts): void {
  let busy = false;
  client.serve(STATE_ATTESTATION_METHOD, async (payload, caller) => {
    if (caller.nodeId === undefined) throw new UnavailableError("only members can request an attestation");
    if (busy) throw new UnavailableError("this member is busy with another attestation; try again");
    busy = true;
    try {
      const leastIndex = decodeAttestationRequest(payload);
      const view = await store.stateAt(leastIndex, { deadlineMs: store.clock.monotonicMs() + WAIT_TIMEOUT_MS });
      const source = new SnapshotSource(view, { clusterId: utf8(""), nodeId: toNodeId(store.nodeId), signer });
      const trailer = await source.sums();
      if (trailer.keyId === 0) throw new UnavailableError("this member is sealed too; use another one");
      return encodeAttestation({ header: source.header, trailer });
    } finally {
      busy = false;
    }
  });
}

export function encodeAttestationRequest(leastIndex: number): Uint8Array {
  return new ByteWriter(7).u8(VERSION).u48(leastIndex).finish();
}

export function decodeAttestation(bytes: Uint8Array): Attestation {
  const reader = versioned(bytes);
  return { header: decodeHeader(reader.bytes()), trailer: decodeTrailer(reader.bytes()) };
}

function encodeAttestation({ header, trailer }: Attestation): Uint8Array {
  const writer = new ByteWriter(512).u8(VERSION).bytes(encodeHeader(header));
  return writer.bytes(encodeTrailer(trailer)).finish();
}

function decodeAttestationRequest(bytes: Uint8Array): number {
  return versioned(bytes).u48();
}

function versioned(bytes: Uint8Array): ByteReader {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  if (version !== VERSION)
    throw new UnavailableError(`the message has version ${version}; this member supports ${VERSION}`);
  return reader;
}
