/**
 * The cluster's record of one of its nodes: a row in clear text under `KEY_KIND.node`, written by the command that adds
 * the node. Every node, sealed or not, reads it to find its peers. Addresses are `host:port`.
 */

import { ByteReader, ByteWriter, fromUtf8, utf8 } from "@strongroom/runtime";
import { KEY_KIND } from "@strongroom/storage";
import { decodeIfValid } from "./private-row.ts";

/** The name that operators see, and the addresses of a node. */
export interface NodeContact {
  readonly name: string;
  /** Address for peers (port 8201). */
  readonly clusterAddress: string;
  /** Address of its HTTPS listener for clients, with scheme. */
  readonly apiAddress: string;
  readonly grpcAddress: string;
}

export interface NodeRecord extends NodeContact {
  /** SubjectPublicKeyInfo of its identity key. */
  readonly identityPublicKey: Uint8Array;
}

const VERSION = 1;

/** Key of the node's row: the kind, then the id in eight bytes. */
export function nodeKey(nodeId: number): Uint8Array {
  return new ByteWriter(9).u8(KEY_KIND.node).u64(nodeId).finish();
}

/** Key of the row that marks `nodeId` as demoted or joined as a non-voter; only an operator can promote it. */
export function demotedNodeKey(nodeId: number): Uint8Array {
  return new ByteWriter(10).u8(KEY_KIND.node).u64(nodeId).u8(2).finish();
}

/** The node id in a key of any of these kinds; undefined for a key of another length. */
export function nodeIdOfKey(key: Uint8Array): number | undefined {
  return key.length === 9 ? new ByteReader(key, 1).u64() : undefined;
}

export function encodeNodeRecord(record: NodeRecord): Uint8Array {
  const writer = new ByteWriter(160).u8(VERSION);
  for (const text of [record.name, record.clusterAddress, record.apiAddress, record.grpcAddress])
    writer.bytes(utf8(text));
  return writer.bytes(record.identityPublicKey).finish();
}

/** Undefined if the bytes are not a node record of a known version. */
export function decodeNodeRecord(bytes: Uint8Array): NodeRecord | undefined {
  return decodeIfValid(bytes, VERSION, (reader) => {
    const text = () => fromUtf8(reader.bytes());
    return {
      name: text(),
      clusterAddress: text(),
      apiAddress: text(),
      grpcAddress: text(),
      identityPublicKey: Uint8Array.from(reader.bytes()),
    };
  });
}
