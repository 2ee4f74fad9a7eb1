/**
 * The operations that custodians approve, for the API of a node: rekeys and root tokens, and the ceremonies as they can
 * be watched. `OperationsHost` passes the requests on to the collector.
 */
import type { SecretBytes } from "@strongroom/runtime";
import { checkLabels } from "../custodians.ts";
import { SealedMessageError } from "../errors.ts";
import { checkSealConfig } from "../shamir.ts";
import type { CeremonySelector } from "./ceremony-journal.ts";
import type {
  AnswerMessage,
  CeremonyReply,
  CollectorQuestion,
  RekeyOptions,
  RekeyPhase,
  RekeyProgress,
  RekeyStatus,
  TokenEncoding,
} from "./ceremony-messages.ts";
import type { CeremonyView } from "./ceremony-view.ts";
import { type AnswerKey, type AnswerRequest, answerIdOf, openAnswer, sealAnswer } from "./rekey-answer.ts";

/** What a share is given for, besides unsealing. */
export type OperationPhase = RekeyPhase | "generate-root";

/** The reply to a share, and the new shares that it created. */
export interface OperationReply {
  readonly reply: CeremonyReply;
  /** The caller wipes them. */
  readonly shares: readonly SecretBytes[];
}

export interface OperationsHost {
  /** Sends a question to the collector, and throws the error that a refusal stands for. An `AnswerMessage` goes to all members. */
  ask(request: CollectorQuestion | AnswerMessage): Promise<CeremonyReply>;
  /** Gives one share to the operation that `nonce` identifies. The caller wipes `share`. Throws like `ask`. */
  give(phase: OperationPhase, nonce: Uint8Array, share: Uint8Array): Promise<OperationReply>;
}

/**
 * Besides the errors that are named, every method throws `CeremonyUnavailableError` if the collector does not respond,
 * and `CeremonyRefusedError` if its version does not support the request.
 */
export class Operations {
  readonly #host: OperationsHost;

  constructor(host: OperationsHost) {
    this.#host = host;
  }

  /** The caller has checked a token. Throws `CeremonyRefusedError` if a rekey is running, and `SealConfigError`. */
  async beginRekey(options: RekeyOptions): Promise<RekeyStatus> {
    checkSealConfig(options);
    checkLabels(options.labels, options.shares);
    return this.#rekeyStatus({ type: "rekey-begin", ...options });
  }

  /** The status of the running rekey, if there is one. */
  rekeyStatus(): Promise<RekeyStatus> {
    return this.#rekeyStatus({ type: "rekey-status" });
  }

  /** The caller has checked a token. Throws `CeremonyRefusedError` if there is none. */
  async cancelRekey(): Promise<void> {
    await this.#host.ask({ type: "rekey-cancel" });
  }

  /**
   * Restarts the verification of new shares under another nonce. The caller has checked a token. Has no effect before
   * there are new shares.
   */
  restartRekeyVerification(): Promise<RekeyStatus> {
    return this.#rekeyStatus({ type: "rekey-restart-verification" });
  }

  /**
   * Gives one share to the rekey that `nonce` identifies. The caller wipes `share`. Throws `InvalidShareError`,
   * `WrongShareError`, and `CeremonyRefusedError` if no such rekey is running.
   */
  async giveRekeyShare(phase: RekeyPhase, nonce: Uint8Array, share: Uint8Array): Promise<RekeyProgress> {
    const { reply, shares } = await this.#host.give(phase, nonce, share);
    if (reply.type !== "rekey-taken") throw new SealedMessageError();
    const { status, outcome, pgpShares } = reply;
    return { status, outcome, shares, pgpShares };
  }

  /** Has the members keep the last answer of a namespace's rekey. Call it before the commit. The caller keeps its shares. */
  async keepRekeyAnswer(owner: string, key: AnswerKey, answer: RekeyProgress): Promise<void> {
    await this.#host.ask({ type: "keep-answer", id: answerIdOf(key), owner, sealed: sealAnswer(key, answer) });
  }

  /** Returns the answer that this request got in the last ten minutes, if one of the present `states` makes it true. */
  async findRekeyAnswer(request: AnswerRequest, states: readonly Uint8Array[]): Promise<RekeyProgress | undefined> {
    for (const state of states.filter(({ length }) => length > 0)) {
      const key = { share: request.share, nonce: request.nonce, state };
      const reply = await this.#host.ask({ type: "find-answer", id: answerIdOf(key) });
      if (reply.type === "answer") return openAnswer(key, reply.sealed);
    }
    return undefined;
  }

  /** The caller has checked a token or a share. Throws `CeremonyRefusedError` if another generation is running. */
  async beginRootToken(encoding: TokenEncoding): Promise<CeremonyView> {
    return oneView(await this.#host.ask({ type: "root-begin", encoding }));
  }

  /** The caller has checked a token. Throws `CeremonyRefusedError` if there is none. */
  async cancelRootToken(): Promise<void> {
    await this.#host.ask({ type: "root-cancel" });
  }

  /** Submits a share for a root token, like `giveRekeyShare`. The last share's view has the encoded token. */
  async giveRootTokenShare(nonce: Uint8Array, share: Uint8Array): Promise<CeremonyView> {
    return oneView((await this.#host.give("generate-root", nonce, share)).reply);
  }

  /**
   * The selected ceremony, once its revision is above `after`, it has ended, or `waitMs` have passed, two seconds at
   * most. Undefined if there is none.
   */
  async look(selector: CeremonySelector, after = 0, waitMs = 0): Promise<CeremonyView | undefined> {
    return viewsOf(await this.#host.ask({ type: "look", selector, after, waitMs }))[0];
  }

  /** The running ceremonies, oldest first. */
  async running(): Promise<readonly CeremonyView[]> {
    return viewsOf(await this.#host.ask({ type: "running" }));
  }

  async #rekeyStatus(request: CollectorQuestion): Promise<RekeyStatus> {
    const reply = await this.#host.ask(request);
    if (reply.type !== "rekey") throw new SealedMessageError();
    return reply.status;
  }
}

function viewsOf(reply: CeremonyReply): readonly CeremonyView[] {
  if (reply.type !== "views") throw new SealedMessageError();
  return reply.views;
}

function oneView(reply: CeremonyReply): CeremonyView {
  const [view] = viewsOf(reply);
  if (view === undefined) throw new SealedMessageError();
  return view;
}
