/** Converts the wire's messages to the client's plain data. */
import * as proto from "@strongroom/proto";
import { assert, copyBytes, fromUtf8 } from "@strongroom/runtime";
import { parseJson } from "../json.ts";
import { refusal } from "../transport/failure.ts";
import type {
  Lease,
  NodeStatus,
  SealState,
  Secret,
  SecretMetadata,
  SecretResult,
  SecretVersion,
  TokenInfo,
  WatchEvent,
} from "../types.ts";
import { redacted } from "./redaction.ts";

export function secretFrom<Data>({ data, version }: proto.GetResponse): Secret<Data> {
  return {
    data: dataFrom<Data>(data),
    // A view would keep the whole receive buffer in the cache, with other responses in it.
    bytes: data && redacted(copyBytes(data)),
    version: versionFrom(version),
  };
}

export function resultFrom<Data>(mount: string, { path, secret, error }: proto.GetResult): SecretResult<Data> {
  const subject = { operation: "read", path: `${mount}/data/${path}` };
  return {
    path,
    secret: secret && secretFrom<Data>(secret),
    error:
      error && refusal(error.message, { ...subject, code: error.code, address: "", grpcStatus: error.status }).error,
  };
}

export function versionFrom(version: proto.Version | undefined): SecretVersion {
  assert(version !== undefined, "the answer has a version");
  return {
    number: Number(version.number),
    createdTime: dateFrom(version.createdTime),
    deletionTime: version.deletionTime === undefined ? undefined : dateFrom(version.deletionTime),
    destroyed: version.destroyed,
    customMetadata: version.customMetadata,
  };
}

export function metadataFrom(message: proto.GetMetadataResponse): SecretMetadata {
  return {
    currentVersion: Number(message.currentVersion),
    oldestVersion: Number(message.oldestVersion),
    createdTime: dateFrom(message.createdTime),
    updatedTime: dateFrom(message.updatedTime),
    maxVersions: Number(message.maxVersions),
    casRequired: message.casRequired,
    deleteVersionAfter: message.deleteVersionAfter,
    customMetadata: message.customMetadata,
    versions: message.versions.map(versionFrom),
  };
}

export function nodeStatusFrom(message: proto.StatusResponse): NodeStatus {
  const { initialized, sealed, leader, leaderApiAddress, leaderClusterAddress } = message;
  const { version, clusterName, clusterId } = message;
  return {
    initialized,
    sealed,
    leader,
    leaderApiAddress,
    leaderClusterAddress,
    raftCommittedIndex: Number(message.raftCommittedIndex),
    raftAppliedIndex: Number(message.raftAppliedIndex),
    version,
    clusterName,
    clusterId,
  };
}

export function sealStateFrom(state: proto.SealState | undefined): SealState {
  assert(state !== undefined, "the answer has a state");
  const { type, initialized, sealed, threshold, shares, progress, nonce, version, clusterName, clusterId } = state;
  return { type, initialized, sealed, threshold, shares, progress, nonce, version, clusterName, clusterId };
}

export function leaseFrom(lease: proto.Lease | undefined): Lease {
  assert(lease !== undefined, "the response has a lease");
  return { id: lease.id, ttlSeconds: Number(lease.ttlSeconds), renewable: lease.renewable };
}

export function tokenInfoFrom(info: proto.TokenInfo | undefined): TokenInfo {
  assert(info !== undefined, "the response describes the token");
  const { accessor, policies, metadata, renewable, entityId, type, orphan } = info;
  const numbers = { ttlSeconds: Number(info.ttlSeconds), numUses: Number(info.numUses) };
  return { accessor, policies, metadata, renewable, entityId, type, orphan, ...numbers };
}

export function eventFrom<Data>({ revision, event }: proto.WatchResponse): WatchEvent<Data> {
  if (event.case === "resync") return { type: "resync", revision, reason: event.value.reason };
  if (event.case !== "change") return { type: "bookmark", revision };
  const { path, kind, version, data } = event.value;
  const type = kind === proto.ChangeKind.PUT ? "put" : kind === proto.ChangeKind.DELETE ? "delete" : "metadata";
  return { type, revision, path, version: Number(version), data: dataFrom<Data>(data) };
}

function dataFrom<Data>(bytes: Uint8Array | undefined): Data | undefined {
  return bytes === undefined ? undefined : redacted(parseJson(fromUtf8(bytes)) as Data);
}

export function dateFrom(timestamp: Parameters<typeof proto.timestampDate>[0] | undefined): Date {
  assert(timestamp !== undefined, "the answer has this time");
  return proto.timestampDate(timestamp);
}
