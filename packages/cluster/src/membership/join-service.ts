/**
 * The unsealed member's side of a join. A joining node presents a token and a key. If both are valid, one log entry
 * adds the node as a learner and spends the token, and the cluster CA certifies its key. The token's row remembers the
 * key, so a node whose response was lost can repeat the request and gets the same result; with another key it is
 * rejected. A token that also unseals is spent only by a finished join: while its node has never been reached, another key
 * replaces that node.
 */

import {
  create,
  fromBinary,
  type JoinRequest,
  JoinRequestSchema,
  JoinResponseSchema,
  toBinary,
} from "@strongroom/proto";
import type { Entropy, Logger } from "@strongroom/runtime";
import { concatBytes, equalBytes, orUndefined, StrongroomError, toHex, utf8 } from "@strongroom/runtime";
import { type CommandDraft, PREVIOUS_RELEASE, type Revision } from "@strongroom/storage";
import { drawNodeId, verifyIdentitySignature } from "../identity/identity.ts";
import { demotedNodeKey, type NodeContact, type NodeRecord } from "../state/node-record.ts";
import { AddressError, parseHostPort } from "../transport/address.ts";
import type { Caller } from "../transport/transport.ts";
import {
  encodeJoinTokenRow,
  isInNetwork,
  isNodeName,
  type JoinTokenRow,
  joinTokenKey,
  NODE_NAME_RULE,
} from "./join-token.ts";

/** `sealed`: this node cannot admit nodes now, another one may. Otherwise no node will accept this request. */
export class JoinRefusedError extends StrongroomError {
  readonly code: "sealed" | "join_refused" | "unknown_join_token";

  constructor(code: JoinRefusedError["code"], message: string) {
    super(message);
    this.code = code;
  }
}

/** A member in the response to a joining node. */
export interface JoinedMember extends NodeContact {
  readonly nodeId: number;
}

/** What the service needs from the server to admit nodes: the store, barrier and membership of an unsealed worker. */
export interface JoinAuthority {
  readonly sealed: boolean;
  /** The log time. */
  logTimeMs(): number;
  /** The keyed hash under which a token's row is stored; `idAndSecret` is their concatenation. 32 bytes. */
  hashToken(idAndSecret: Uint8Array): Uint8Array;
  /** The current row, read linearizably. */
  readTokenRow(key: Uint8Array): Promise<{ readonly row: JoinTokenRow; readonly revision: Revision } | undefined>;
  /**
   * Adds the node as a learner and applies `draft`, in one entry. Throws an error with the code `membership_conflict`
   * if a guard failed, and the store's errors.
   */
  addLearner(nodeId: number, record: NodeRecord, draft: CommandDraft): Promise<void>;
  /** Removes a learner that has never acknowledged anything, and applies `draft`. False for any other node. Throws like `addLearner`. */
  removeUnreached(nodeId: number, draft: CommandDraft): Promise<boolean>;
  /** The certificate (DER) of a node of this cluster. */
  signCertificate(nodeId: number, publicKeySpki: Uint8Array): Uint8Array;
  cluster(): Promise<{
    readonly clusterId: string;
    readonly caCertificateDer: Uint8Array;
    readonly members: readonly JoinedMember[];
  }>;
}

/** The message that a joining node signs, to prove that it holds the key to be certified. */
export function joinProofMessage(tokenId: Uint8Array, publicKeySpki: Uint8Array, nonVoter = false): Uint8Array {
  return concatBytes([
    utf8(nonVoter ? "strongroom join non-voter v1\0" : "strongroom join v1\0"),
    tokenId,
    publicKeySpki,
  ]);
}

/** The most that a node supports whose request states no version. If it supports less, the transport refuses it later. */
const UNSTATED_VERSION = 12;

const UNKNOWN_TOKEN =
  "the join token is unknown, expired or already used; create a new one with `operator raft join-token`";
/** Repeated conflicts mean that another node uses the token, or that the membership keeps changing. */
const MAX_TRIES = 3;

export class JoinService {
  readonly #authority: JoinAuthority;
  readonly #entropy: Entropy;
  readonly #logger: Logger;

  constructor(authority: JoinAuthority, { entropy, logger }: { readonly entropy: Entropy; readonly logger: Logger }) {
    this.#authority = authority;
    this.#entropy = entropy;
    this.#logger = logger;
  }

  /**
   * Handles `JOIN_METHOD`: encoded `JoinRequest` in, encoded `JoinResponse` out. Throws `JoinRefusedError`, and the
   * store's errors, after which the same request can be repeated.
   */
  async handle(payload: Uint8Array, caller: Pick<Caller, "remoteAddress">): Promise<Uint8Array> {
    if (this.#authority.sealed)
      throw new JoinRefusedError(
        "sealed",
        "this node is sealed and cannot admit other nodes; unseal it, or use another node",
      );
    const request = parseRequest(payload);
    const secret = concatBytes([request.tokenId, request.tokenSecret]);
    const key = joinTokenKey(this.#authority.hashToken(secret));
    secret.fill(0);
    const { nodeId, row } = await this.#admit(key, request, caller);
    const { clusterId, caCertificateDer, members } = await this.#authority.cluster();
    const response = create(JoinResponseSchema, {
      nodeId: BigInt(nodeId),
      clusterId,
      certificate: this.#authority.signCertificate(nodeId, request.publicKey),
      caCertificate: caCertificateDer,
      members: members.map((member) => ({ ...member, nodeId: BigInt(member.nodeId) })),
      open: row.open,
    });
    return toBinary(JoinResponseSchema, response);
  }

  /** The id of the caller's node: the one that it got before, or a new one that was added. */
  async #admit(
    key: Uint8Array,
    request: JoinRequest,
    { remoteAddress }: Pick<Caller, "remoteAddress">,
  ): Promise<{ readonly nodeId: number; readonly row: JoinTokenRow }> {
    let replaced: number | undefined;
    for (let tries = 1; ; tries++) {
      const found = await this.#authority.readTokenRow(key);
      if (found === undefined || found.row.expiresAtMs <= this.#authority.logTimeMs()) throw unknownToken();
      const { row, revision } = found;
      if (row.used !== undefined && equalBytes(row.used.publicKeySpki, request.publicKey))
        return { nodeId: row.used.nodeId, row };
      if (row.used !== undefined) {
        if (!row.open || replaced !== undefined) throw unknownToken();
        replaced = row.used.nodeId;
        await this.#checkTerms(row, request, { remoteAddress, replaced });
        const unspent = { kind: "put", key, term: 0, value: encodeJoinTokenRow({ ...row, used: undefined }) } as const;
        const draft = { guards: [{ kind: "point", key, revision }], mutations: [unspent] } as const;
        if (!(await this.#authority.removeUnreached(replaced, draft))) throw unknownToken();
        this.#logger.info("removed a node that never finished its join", { nodeId: replaced });
        continue;
      }
      await this.#checkTerms(row, request, { remoteAddress, replaced });
      const nodeId = drawNodeId(this.#entropy);
      const used = { ...row, used: { nodeId, publicKeySpki: request.publicKey } };
      const nonVoter = { kind: "put", key: demotedNodeKey(nodeId), term: 0, value: new Uint8Array(0) } as const;
      try {
        await this.#authority.addLearner(nodeId, recordOf(request), {
          guards: [{ kind: "point", key, revision }],
          mutations: [
            { kind: "put", key, term: 0, value: encodeJoinTokenRow(used) },
            ...(request.nonVoter ? [nonVoter] : []),
          ],
        });
      } catch (error) {
        // Another request won, possibly this caller's own through another node: the row shows the outcome.
        if (tries < MAX_TRIES && error instanceof StrongroomError && error.code === "membership_conflict") continue;
        throw error;
      }
      this.#logger.info("a node joined the cluster", {
        member: request.name,
        nodeId,
        address: request.clusterAddress,
        token: toHex(request.tokenId),
      });
      return { nodeId, row: used };
    }
  }

  async #checkTerms(
    row: JoinTokenRow,
    request: JoinRequest,
    { remoteAddress, replaced }: { readonly remoteAddress: string; readonly replaced: number | undefined },
  ): Promise<void> {
    if ((request.supportedVersion ?? UNSTATED_VERSION) < PREVIOUS_RELEASE.clusterVersion)
      throw refused(
        `the node "${request.name}" runs a release before ${PREVIOUS_RELEASE.name}; install the cluster's release on it, and join again with the same token`,
      );
    if (row.name !== undefined && row.name !== request.name)
      throw refused(`the join token is for a node named "${row.name}"; start the server with that name`);
    if (row.cidr !== undefined && !isInNetwork(remoteAddress, row.cidr))
      throw refused(`the join token is only valid from the network ${row.cidr}`);
    const { members } = await this.#authority.cluster();
    if (members.some((member) => member.name === request.name && member.nodeId !== replaced))
      throw refused(
        `the cluster already has a node named "${request.name}". If this node replaces it, run "strongroom operator raft remove-peer ${request.name}"; otherwise give this one another name`,
      );
  }
}

function recordOf(request: JoinRequest): NodeRecord {
  const { name, clusterAddress, apiAddress, grpcAddress, publicKey } = request;
  return { name, clusterAddress, apiAddress, grpcAddress, identityPublicKey: publicKey };
}

/** Throws `JoinRefusedError` unless the payload is a complete, signed request. */
function parseRequest(payload: Uint8Array): JoinRequest {
  const request = orUndefined(() => fromBinary(JoinRequestSchema, payload));
  if (request === undefined) throw refused("the request to join cannot be read");
  const { tokenId, tokenSecret, publicKey, proof, name, clusterAddress, apiAddress, grpcAddress } = request;
  if (tokenId.length !== 16 || tokenSecret.length !== 32) throw unknownToken();
  if (
    publicKey.length > 256 ||
    !verifyIdentitySignature(publicKey, joinProofMessage(tokenId, publicKey, request.nonVoter), proof)
  )
    throw refused("the request to join is not signed with its own key");
  if (!isNodeName(name)) throw refused(NODE_NAME_RULE);
  if (apiAddress.length > 512 || grpcAddress.length > 512) throw refused("an address is too long");
  try {
    parseHostPort(clusterAddress);
  } catch (error) {
    if (error instanceof AddressError) throw refused(`invalid cluster_addr: ${error.message}`);
    throw error;
  }
  return request;
}

function refused(message: string): JoinRefusedError {
  return new JoinRefusedError("join_refused", message);
}

function unknownToken(): JoinRefusedError {
  return new JoinRefusedError("unknown_join_token", UNKNOWN_TOKEN);
}
