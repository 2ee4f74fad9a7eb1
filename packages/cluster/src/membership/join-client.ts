/**
 * The joining node's side of a join, before it has a certificate. It tries the addresses of its token in turn until a
 * node that proves to belong to the token's cluster admits it. Only such a node gets the secret.
 */
import {
  create,
  fromBinary,
  JoinRequestSchema,
  type JoinResponse,
  JoinResponseSchema,
  toBinary,
} from "@strongroom/proto";
import { backoffMs, type Random, type RuntimeParts, StrongroomError, sleep } from "@strongroom/runtime";
import { limitMs, SUPPORTED_VERSION, type TimeLimit } from "@strongroom/storage";
import { caFingerprint } from "../identity/certificates.ts";
import type { NodeIdentity, NodeMembership } from "../identity/identity.ts";
import type { NodeContact } from "../state/node-record.ts";
import { JOIN_METHOD, PeerCallError, type PeerTransport } from "../transport/transport.ts";
import { type JoinedMember, joinProofMessage } from "./join-service.ts";
import { decodeJoinToken, type JoinToken } from "./join-token.ts";

/**
 * `unknown_join_token`: the token has expired, is used or never existed. `join_refused`: the cluster rejected this node for
 * another reason. `join_unavailable`: no node could decide in time.
 */
export class JoinFailedError extends StrongroomError {
  readonly code: "unknown_join_token" | "join_refused" | "join_unavailable";

  constructor(code: JoinFailedError["code"], message: string, options: { readonly cause?: unknown } = {}) {
    super(message, options);
    this.code = code;
  }
}

export interface JoinOptions extends NodeContact {
  /** The operator's token. */
  readonly token: string;
  readonly identity: NodeIdentity;
  /** The node follows the cluster, and autopilot never makes it a voter. */
  readonly nonVoter?: boolean | undefined;
  /** How long to keep trying nodes that are sealed or unreachable. */
  readonly timeoutMs: number;
  /** See `ClusterTimings`. Default: the nodes are near. */
  readonly roundTripMs?: number;
}

export interface JoinDependencies extends RuntimeParts {
  /** Works with a transport that is not started. */
  readonly transport: Pick<PeerTransport, "call">;
  readonly random: Random;
}

export interface JoinResult {
  /** The node's membership, for `NodeIdentity.adopt`, which checks the certificate. */
  readonly membership: NodeMembership;
  /** The members at that moment, possibly with this node. */
  readonly members: readonly JoinedMember[];
  /** The token also allows unsealing the node. */
  readonly open: boolean;
}

/** Two connections are opened, and the node that answers reads twice and commits. */
const CALL_LIMIT: TimeLimit = { leastMs: 10_000, roundTrips: 20 };
/** A timer may fire slightly early. */
const CUT_SHORT_MS = 5;
const BACKOFF = { minMs: 250, maxMs: 2000 } as const;

/** Errors that another node, or the same one later, may not return. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  "sealed",
  "unavailable",
  "not_committed",
  "outcome_unknown",
  "membership_conflict",
  "unknown_method",
  "peer_unavailable",
]);

/**
 * Joins the cluster. Throws `JoinTokenError` or `JoinFailedError`. Can be repeated with the same token and identity.
 */
export async function joinCluster(options: JoinOptions, dependencies: JoinDependencies): Promise<JoinResult> {
  const token = decodeJoinToken(options.token);
  const payload = requestPayload(token, options);
  const { clock, timers, logger } = dependencies;
  const deadlineMs = clock.monotonicMs() + options.timeoutMs;
  const callMs = limitMs(CALL_LIMIT, { roundTripMs: options.roundTripMs ?? 0 });
  let rounds = 0;
  let last: PeerCallError | undefined;
  try {
    for (;;) {
      for (const address of token.addresses) {
        const remainingMs = deadlineMs - clock.monotonicMs();
        if (remainingMs <= 0) break;
        const timeoutMs = Math.min(callMs, remainingMs);
        try {
          const to = { address, caFingerprint: token.caFingerprint };
          const answer = await dependencies.transport.call(to, JOIN_METHOD, payload, { timeoutMs });
          return resultOf(fromBinary(JoinResponseSchema, answer), token, options);
        } catch (error) {
          if (!(error instanceof PeerCallError)) throw error;
          if (!isTransient(error)) throw finalRefusal(error);
          // A call that the deadline cut short says less than the refusal before it.
          if (last !== undefined && clock.monotonicMs() + CUT_SHORT_MS >= deadlineMs) break;
          last = error;
          logger.info("a node cannot admit this one now; trying another", { address, reason: last.message });
        }
      }
      const pauseMs = backoffMs(dependencies, { ...BACKOFF, failures: rounds++ });
      if (clock.monotonicMs() + pauseMs >= deadlineMs)
        throw new JoinFailedError(
          "join_unavailable",
          `no node of the cluster could admit this one; last error: ${last?.message ?? "timed out"}`,
          { cause: last },
        );
      await sleep(timers, pauseMs);
    }
  } finally {
    payload.fill(0);
    token.secret.fill(0);
  }
}

function isTransient(error: PeerCallError): boolean {
  return error.code === "peer_unavailable" || (error.remoteCode !== undefined && TRANSIENT_CODES.has(error.remoteCode));
}

function requestPayload(token: JoinToken, options: JoinOptions): Uint8Array {
  const { identity, name, clusterAddress, apiAddress, grpcAddress, nonVoter = false } = options;
  const publicKey = identity.publicKeySpki;
  const request = create(JoinRequestSchema, {
    tokenId: token.id,
    tokenSecret: token.secret,
    publicKey,
    proof: identity.sign(joinProofMessage(token.id, publicKey, nonVoter)),
    nonVoter,
    supportedVersion: SUPPORTED_VERSION,
    name,
    clusterAddress,
    apiAddress,
    grpcAddress,
  });
  return toBinary(JoinRequestSchema, request);
}

function resultOf(response: JoinResponse, token: JoinToken, options: JoinOptions): JoinResult {
  if (caFingerprint(response.caCertificate) !== token.caFingerprint)
    throw new JoinFailedError("join_refused", "the node's certificate belongs to another cluster than the token");
  const { name, clusterAddress, apiAddress, grpcAddress } = options;
  return {
    membership: {
      clusterId: response.clusterId,
      nodeId: Number(response.nodeId),
      certificateDer: response.certificate,
      caCertificateDer: response.caCertificate,
      name,
      clusterAddress,
      apiAddress,
      grpcAddress,
    },
    members: response.members.map((member) => ({
      nodeId: Number(member.nodeId),
      name: member.name,
      clusterAddress: member.clusterAddress,
      apiAddress: member.apiAddress,
      grpcAddress: member.grpcAddress,
    })),
    open: response.open,
  };
}

function finalRefusal(error: PeerCallError): JoinFailedError {
  const isUnknown = error.remoteCode === "unknown_join_token";
  return new JoinFailedError(isUnknown ? "unknown_join_token" : "join_refused", error.message, { cause: error });
}
