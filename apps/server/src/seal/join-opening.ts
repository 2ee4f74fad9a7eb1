/**
 * Unseals a joining node if its token allows that: once it runs, it requests the root key from an unsealed member and
 * presents the token again. The key is sent encrypted to an ephemeral key that the node's identity key has signed. The
 * token's row is marked before the key is sent, so that a token unseals one node once.
 */
import {
  decodeJoinToken,
  decodeJoinTokenRow,
  encodeJoinTokenRow,
  joinTokenKey,
  type ServedCaller,
} from "@strongroom/cluster";
import type { Core } from "@strongroom/core";
import { asError, concatBytes, copyBytes, type RuntimeParts, StrongroomError, sleep } from "@strongroom/runtime";
import { runTransaction, UnavailableError } from "@strongroom/storage";
import { createRootKeyRequest, sealRootKey, verifyRootKeyRequest } from "./root-key-request.ts";
import type { SealHostParts } from "./seal-host.ts";

const OPEN_METHOD = "join.open";

export interface JoinOpeningParts
  extends RuntimeParts,
    Pick<SealHostParts, "store" | "cluster" | "barrier" | "identity" | "nodes" | "entropy"> {
  readonly core: Pick<Core, "hasJoinEnded">;
  /** Unseals this node's barrier; the caller wipes the bytes. */
  readonly open: (rootKey: Uint8Array) => Promise<void>;
}

/** The token does not allow unsealing: it was not created for it, was already used for it, or has expired. */
class NotOpeningError extends StrongroomError {
  readonly code = "not_opening";
  readonly fromState = true;

  constructor() {
    super("this join token does not allow unsealing; unseal the node with key shares");
  }
}

const PURPOSE = "strongroom open at join v1";
/** The id and the secret. */
const TOKEN_BYTES = 16 + 32;
const TIMEOUT_MS = 5_000;
const ATTEMPTS = 60;
const PAUSE_MS = 500;

export class JoinOpening {
  readonly #parts: JoinOpeningParts;
  #stopped = false;

  constructor(parts: JoinOpeningParts) {
    this.#parts = parts;
    parts.cluster.serve(OPEN_METHOD, (payload, caller) => this.#give(payload, caller));
  }

  /** Asks the members in turn until one unseals this node or reports that the token does not allow it. */
  async ask(joinToken: string): Promise<void> {
    const { barrier, identity, nodes, timers, logger } = this.#parts;
    const token = decodeJoinToken(joinToken);
    for (let attempt = 0; attempt < ATTEMPTS && !this.#stopped && barrier.sealed; attempt++) {
      const others = nodes.nodes.filter(({ nodeId }) => nodeId !== identity.membership?.nodeId);
      const member = others[attempt % Math.max(1, others.length)];
      try {
        if (member !== undefined) return await this.#askOne(member.nodeId, token);
      } catch (thrown) {
        const error = asError(thrown);
        if ("code" in error && error.code === "not_opening") return;
        logger.debug("a member could not unseal this node; trying another", { error });
      }
      await sleep(timers, PAUSE_MS);
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  async #askOne(member: number, token: { readonly id: Uint8Array; readonly secret: Uint8Array }): Promise<void> {
    const { store, cluster, identity, open, entropy, logger } = this.#parts;
    const request = createRootKeyRequest({ purpose: PURPOSE, nodeId: store.nodeId }, identity, entropy);
    const payload = concatBytes([token.id, token.secret, request.payload]);
    const rootKey = request.open(await cluster.call(member, OPEN_METHOD, payload, { timeoutMs: TIMEOUT_MS }));
    try {
      await open(rootKey);
      logger.info("this node was unsealed after joining", { by: member });
    } finally {
      rootKey.fill(0);
    }
  }

  async #give(payload: Uint8Array, caller: ServedCaller): Promise<Uint8Array> {
    const { barrier, nodes, entropy, logger } = this.#parts;
    if (barrier.sealed) throw new UnavailableError("this member is sealed itself; ask another");
    if (payload.length < TOKEN_BYTES || caller.nodeId === undefined) throw new NotOpeningError();
    const node = nodes.nodes.find(({ nodeId }) => nodeId === caller.nodeId);
    if (node === undefined) throw new UnavailableError("this member does not know the node yet; try again");
    const requester = { ...node, purpose: PURPOSE };
    const publicKey = verifyRootKeyRequest(requester, payload.subarray(TOKEN_BYTES));
    if (publicKey === undefined) throw new NotOpeningError();
    await this.#spend(copyBytes(payload.subarray(0, TOKEN_BYTES)), node.nodeId);
    logger.info("sent the root key to a joining node", { member: node.name });
    return sealRootKey(requester, { publicKey, rootKey: barrier.rootKey() }, entropy);
  }

  /**
   * Marks the token before the key is sent. Of two concurrent requests only one gets the key, and if the response is
   * lost, the node must be unsealed with key shares. Throws `NotOpeningError`, on a state that is proven to be fresh.
   */
  async #spend(idAndSecret: Uint8Array, nodeId: number): Promise<void> {
    const { core, store, barrier, clock } = this.#parts;
    const key = joinTokenKey(barrier.hashTokenId(idAndSecret));
    idAndSecret.fill(0);
    await runTransaction(
      store,
      (tx) => {
        const stored = tx.get(key);
        const row = stored === undefined ? undefined : decodeJoinTokenRow(stored.value);
        if (row === undefined || !row.open || row.used?.nodeId !== nodeId || row.expiresAtMs <= store.logTimeMs()) {
          throw new NotOpeningError();
        }
        if (core.hasJoinEnded(tx, key)) throw new NotOpeningError();
        tx.put(key, 0, encodeJoinTokenRow({ ...row, open: false }));
      },
      { mode: "write", deadlineMs: clock.monotonicMs() + TIMEOUT_MS },
    );
  }
}
