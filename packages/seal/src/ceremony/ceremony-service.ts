/**
 * A node's part in the ceremonies of its cluster. Any node accepts shares, unsealed ones too. All shares go to one
 * collector, which unseals itself and then sends the root key to every member that proves its identity. A compromised
 * collector sees the shares; nothing protects against that.
 */
import { CeremonyUnavailableError, SealedMessageError } from "../errors.ts";
import type { SealFilter } from "../key-services/key-services.ts";
import { refusalError } from "../refusal-error.ts";
import { CeremonyCollector } from "./ceremony-collector.ts";
import { CeremonyJournal } from "./ceremony-journal.ts";
import { CeremonyAttendant } from "./ceremony-member.ts";
import {
  type AnswerMessage,
  type CeremonyCounts,
  type CeremonyReply,
  type CeremonyRequest,
  type CollectorQuestion,
  type GivenShareRequest,
  type Refusal,
  refused,
  type SubmittedShare,
} from "./ceremony-messages.ts";
import { type OperationPhase, type OperationReply, Operations, type OperationsHost } from "./ceremony-operations.ts";
import { CEREMONY_METHOD, type CeremonyParts, RESULT_WAIT_MS } from "./ceremony-parts.ts";
import { decodeReply, encodeReply } from "./ceremony-replies.ts";
import { decodeRequest, encodeRequest } from "./ceremony-requests.ts";
import { KeptAnswers } from "./kept-answers.ts";
import { newSharesContext, shareContext } from "./member-proof.ts";
import { splitShares } from "./rekey-answer.ts";
import { RekeyCollector } from "./rekey-collector.ts";
import { RootTokenCollector } from "./root-token-collector.ts";
import { sealTo } from "./sealed-message.ts";

export interface CeremonyStatus extends CeremonyCounts {
  /** The state of this node. */
  readonly sealed: boolean;
}

export interface ShareOutcome extends CeremonyStatus {
  /** The index of the share in the seal, from 0. Audit records may name it. */
  readonly index: number;
  /** True if the share had been given before and changed nothing. */
  readonly duplicate: boolean;
  /**
   * Set if this share completed the ceremony: the members that are now unsealed, and those that could not be reached.
   */
  readonly complete: { readonly opened: readonly number[]; readonly failed: readonly number[] } | undefined;
  /** Set if this share completed a migration: the reason why the seal was not replaced, or an empty text if it was. */
  readonly migration: string | undefined;
}

/** A ceremony can end, or the collector change, between two messages; the request then starts over. */
const ATTEMPTS = 3;
/** Shorter than the timeout of a call between members. */
const LOOK_MS_MAX = 2_000;

export class CeremonyService implements OperationsHost {
  readonly #parts: CeremonyParts;
  readonly #collector: CeremonyCollector;
  readonly #answers: KeptAnswers;
  readonly #rekeys: RekeyCollector;
  readonly #rootTokens: RootTokenCollector;
  readonly #journal: CeremonyJournal;
  readonly #attendant: CeremonyAttendant;
  readonly operations: Operations = new Operations(this);

  constructor(parts: CeremonyParts) {
    this.#parts = parts;
    this.#journal = new CeremonyJournal(parts);
    this.#collector = new CeremonyCollector(parts, this.#journal);
    this.#answers = new KeptAnswers(parts);
    this.#rekeys = new RekeyCollector(parts, this.#journal, this.#answers);
    this.#rootTokens = new RootTokenCollector(parts, this.#journal);
    this.#attendant = new CeremonyAttendant(parts);
  }

  /**
   * Gives one share to the cluster. `client` is the address that it came from. With `migrate`, the custodian also
   * approves that the seal is replaced by that of the leader's configuration. The caller wipes `share`. Throws
   * `NotInitializedError`, `InvalidShareError`, `WrongShareError`, `UnsealFailedError`, `SecondHolderError` or
   * `CeremonyUnavailableError`.
   */
  async submitShare(share: Uint8Array, client: string, migrate = false): Promise<ShareOutcome> {
    const given = { share, client: this.#nameOf(client), migrate };
    const reply = await this.#untilSettled((collector) =>
      collector === this.#parts.nodeId ? this.#collector.takeOwn(given) : this.#forwardShare(collector, given),
    );
    if (reply.type !== "taken" && reply.type !== "complete") throw new SealedMessageError();
    const { counts, index } = reply;
    const complete = reply.type === "complete" ? { opened: reply.opened, failed: reply.failed } : undefined;
    const duplicate = reply.type === "taken" && reply.duplicate;
    const migration = reply.type === "complete" ? reply.migration : undefined;
    return { ...counts, index, duplicate, complete, migration, sealed: !this.#parts.isOpen() };
  }

  /** The progress of the open ceremony. Throws `NotInitializedError` or `CeremonyUnavailableError`. */
  async status(): Promise<CeremonyStatus> {
    const reply = await this.#untilSettled(async (collector) => this.#ask(collector, { type: "status" }));
    if (reply.type !== "counts") throw new SealedMessageError();
    return { ...reply.counts, sealed: !this.#parts.isOpen() };
  }

  /**
   * Discards the shares of the open ceremony that came from the address `client`, through any node. Shares from other
   * addresses stay. Throws `NotInitializedError` or `CeremonyUnavailableError`.
   */
  async withdrawShares(client: string): Promise<CeremonyStatus> {
    await this.#ask(this.#collectorId(), { type: "withdraw", client: this.#nameOf(client) });
    return this.status();
  }

  ask(request: CollectorQuestion | AnswerMessage): Promise<CeremonyReply> {
    if (request.type === "keep-answer" || request.type === "find-answer") return this.#answers.askMembers(request);
    return this.#untilSettled((collector) => this.#ask(collector, request));
  }

  async give(phase: OperationPhase, nonce: Uint8Array, share: Uint8Array): Promise<OperationReply> {
    const collector = this.#collectorId();
    if (collector !== this.#parts.nodeId) return this.#forwardGiven(collector, { phase, nonce, share });
    if (phase === "generate-root") {
      return { reply: this.#accepted(await this.#rootTokens.takeOwn(nonce, share)), shares: [] };
    }
    const step = await this.#rekeys.takeOwn(phase, nonce, share);
    if (step.type === "refused") throw refusalError(step.reason, this.#parts.nodeId);
    const { shares, ...taken } = step;
    return { reply: { ...taken, type: "rekey-taken", sealedShares: new Uint8Array(0) }, shares };
  }

  /**
   * Has the newest version of each key service's key encrypt the unseal key, or of those that `isDue` accepts. Call it
   * on the leader. Throws `KeyServiceError`, `CeremonyRefusedError` and the errors of a commit.
   */
  renewSeal(isDue?: SealFilter): Promise<void> {
    return this.#collector.renewSeal(isDue);
  }

  /** Wipes the shares collected here if another node is the collector now. During an election they stay. */
  collectorChanged(): void {
    const { collector, nodeId } = this.#parts;
    if ((collector() ?? nodeId) === nodeId) return;
    this.#collector.abandon();
    this.#rekeys.close();
    this.#rootTokens.close();
  }

  /** Answers another member. `caller` is the identity that its connection proves. */
  async handle(payload: Uint8Array, caller: number): Promise<Uint8Array> {
    try {
      return encodeReply(await this.#answer(decodeRequest(payload), caller));
    } catch (error) {
      if (error instanceof SealedMessageError) return encodeReply(refused("malformed"));
      throw error;
    }
  }

  /** Wipes all shares and keys. Idempotent. */
  close(): void {
    this.#collector.close();
    this.#rekeys.close();
    this.#rootTokens.close();
    this.#attendant.close();
    this.#answers.close();
  }

  async #answer(request: CeremonyRequest, caller: number): Promise<CeremonyReply> {
    if (request.type === "prove") {
      const proof = this.#attendant.prove(request.nonce, request.barrierId);
      return { type: "proof", open: this.#parts.isOpen(), proof };
    }
    if (request.type === "deliver" || request.type === "stage") {
      return this.#attendant.receive(request.nonce, request.sealedRootKey, request.type);
    }
    if (!this.#parts.members().some(({ nodeId }) => nodeId === caller)) return refused("not-a-member");
    if (request.type === "try-seal") return this.#attendant.trySeal(request.record);
    if (request.type === "keep-answer" || request.type === "find-answer") return this.#answers.answer(request);
    if (this.#parts.collector() !== this.#parts.nodeId) return refused("not-collector");
    if (request.type === "client-share" || request.type === "migration-share")
      return this.#collector.takeFrom(caller, request);
    if (request.type === "rekey-share") return this.#rekeys.takeFrom(caller, request);
    if (request.type === "root-share") return this.#rootTokens.takeFrom(caller, request);
    return this.#collectorAnswer(request);
  }

  async #collectorAnswer(request: CollectorQuestion): Promise<CeremonyReply> {
    switch (request.type) {
      case "begin":
        return this.#collector.begin();
      case "status":
        return this.#collector.counts();
      case "withdraw":
        return this.#collector.withdraw(request.client);
      case "rekey-begin":
        return this.#rekeys.begin(request);
      case "rekey-status":
        return this.#rekeys.status();
      case "rekey-cancel":
        return this.#rekeys.cancel();
      case "rekey-restart-verification":
        return this.#rekeys.restartVerification();
      case "rekey-key":
        return this.#rekeys.shareKey();
      case "root-begin":
        return this.#rootTokens.begin(request.encoding);
      case "root-cancel":
        return this.#rootTokens.cancel();
      case "root-key":
        return this.#rootTokens.shareKey();
      case "look": {
        const { selector, after, waitMs } = request;
        const view = await this.#journal.look(selector, after, Math.min(waitMs, LOOK_MS_MAX));
        return { type: "views", views: view === undefined ? [] : [view] };
      }
      case "running":
        return { type: "views", views: this.#journal.running() };
    }
  }

  /** Sends a share to the collector of an operation, and decrypts the new shares in its reply. */
  async #forwardGiven(
    collector: number,
    { phase, nonce, share }: { phase: OperationPhase; nonce: Uint8Array; share: Uint8Array },
  ): Promise<OperationReply> {
    const rootToken = phase === "generate-root";
    const begun = this.#accepted(await this.#ask(collector, { type: rootToken ? "root-key" : "rekey-key" }));
    if (begun.type !== "begun") throw new SealedMessageError();
    const given = { ...this.#encryptShare(begun, share), nonce };
    const request = rootToken ? ({ type: "root-share", ...given } as const) : { type: "rekey-share", phase, ...given };
    const reply = this.#accepted(await this.#ask(collector, request as GivenShareRequest, RESULT_WAIT_MS));
    if (reply.type !== "rekey-taken" || reply.sealedShares.length === 0) return { reply, shares: [] };
    const context = newSharesContext({ ...begun, nodeId: this.#parts.nodeId });
    const opened = this.#attendant.open(begun.nonce, context, reply.sealedShares);
    return { reply, shares: splitShares(opened, reply.status.shares) };
  }

  /** Throws the error that a refusal stands for. */
  #accepted(reply: CeremonyReply): CeremonyReply {
    if (reply.type === "refused") throw refusalError(reply.reason, this.#parts.nodeId);
    return reply;
  }

  async #forwardShare(collector: number, { share, client, migrate }: SubmittedShare): Promise<CeremonyReply> {
    const begun = await this.#ask(collector, { type: "begin" });
    if (begun.type !== "begun") return begun;
    const message = this.#encryptShare(begun, share);
    return this.#ask(collector, { type: migrate ? "migration-share" : "client-share", ...message, client });
  }

  #encryptShare({ nonce, barrierId, publicKey }: Extract<CeremonyReply, { type: "begun" }>, share: Uint8Array) {
    const proof = this.#attendant.prove(nonce, barrierId);
    const context = shareContext({ barrierId, nonce, nodeId: this.#parts.nodeId });
    const sealedShare = sealTo({ recipientPublicKey: publicKey, context, plaintext: share }, this.#parts.entropy);
    return { nonce, proof, sealedShare };
  }

  /** Without a leader this node collects the shares itself. One that has just joined has no seal record for that. */
  #collectorId(): number {
    const { collector, nodeId, sealRecord } = this.#parts;
    const leader = collector();
    if (leader === undefined && sealRecord() === undefined) throw refusalError("not-collector", nodeId);
    return leader ?? nodeId;
  }

  /** The name of a client in the cluster. Loopback addresses belong to a different machine on each node. */
  #nameOf(address: string): string {
    return /^(127\.|::1$|$)/.test(address) ? `${address} on node ${this.#parts.nodeId}` : address;
  }

  async #ask(
    collector: number,
    request: CollectorQuestion | GivenShareRequest,
    timeoutMs?: number,
  ): Promise<CeremonyReply> {
    if (collector === this.#parts.nodeId && !("sealedShare" in request)) return this.#collectorAnswer(request);
    try {
      return decodeReply(await this.#parts.peers.call(collector, CEREMONY_METHOD, encodeRequest(request), timeoutMs));
    } catch (cause) {
      throw new CeremonyUnavailableError(`node ${collector}, which collects the shares, does not respond; try again`, {
        cause,
      });
    }
  }

  async #untilSettled(attempt: (collector: number) => Promise<CeremonyReply>): Promise<CeremonyReply> {
    let reason: Refusal = "not-collector";
    for (let i = 0; i < ATTEMPTS; i++) {
      const reply = await attempt(this.#collectorId());
      if (reply.type !== "refused") return reply;
      reason = reply.reason;
      if (reason !== "not-collector" && reason !== "no-such-ceremony") break;
    }
    throw refusalError(reason, this.#parts.nodeId);
  }
}
