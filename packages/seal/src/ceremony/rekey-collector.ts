/**
 * The collector's side of a rekey: shares of the present seal approve it, a new unseal key wraps a new root key, and
 * one command puts both, and a keyring under the new root key, in force. With verification, that happens only after
 * enough of the new shares were given back; until then only the present shares count, whatever happens to this node.
 *
 * If this node dies before the commit, only the rekey is lost; afterwards nothing is, since the members keep the last answer.
 */
import { Alarm, assert, concatBytes, equalBytes, NO_BYTES, SecretBytes } from "@strongroom/runtime";
import { createSeal, type NewSeal } from "../create-seal.ts";
import { decodeSealRecord } from "../seal-record.ts";
import type { CeremonyJournal, JournalEntry } from "./ceremony-journal.ts";
import { beginCeremony, begunReply, CeremonyMembers, type ShareCeremony } from "./ceremony-members.ts";
import {
  type CeremonyReply,
  type GivenShare,
  type Refused,
  type RekeyOptions,
  type RekeyOutcome,
  type RekeyPhase,
  type RekeyProgress,
  type RekeyStatus,
  refused,
} from "./ceremony-messages.ts";
import type { CeremonyParts, KeyBackup } from "./ceremony-parts.ts";
import type { KeptAnswers } from "./kept-answers.ts";
import { newSharesContext } from "./member-proof.ts";
import {
  type AnswerKey,
  type AnswerRequest,
  answerIdOf,
  type MadeShares,
  sealAnswer,
  sealIdOf,
  sharesFor,
} from "./rekey-answer.ts";
import { sealTo } from "./sealed-message.ts";
import { UnsealCeremony } from "./unseal-ceremony.ts";

const ROOT_KEY_BYTES = 32;
const NONE: RekeyStatus = {
  nonce: NO_BYTES,
  shares: 0,
  threshold: 0,
  progress: 0,
  required: 0,
  verify: false,
  verificationNonce: NO_BYTES,
  verificationProgress: 0,
  pgpFingerprints: [],
  backup: false,
};

const NO_SHARES: MadeShares = { shares: [], pgpShares: [] };

/** A new seal that is not in force yet. */
interface NextSeal {
  readonly rootKey: SecretBytes;
  readonly record: Uint8Array;
  /** Collects the new shares that are given back. */
  readonly verification: UnsealCeremony;
  readonly backup: KeyBackup | undefined;
}

interface OpenRekey extends ShareCeremony {
  readonly options: RekeyOptions;
  readonly entry: JournalEntry;
  next: NextSeal | undefined;
  /** A step is running, and no further share is accepted. */
  busy: boolean;
}

/** The result of giving a share, with the shares that it created. */
export type RekeyStep = ({ readonly type: "taken" } & RekeyProgress) | Refused;

export class RekeyCollector {
  readonly #parts: CeremonyParts;
  readonly #members: CeremonyMembers;
  readonly #journal: CeremonyJournal;
  readonly #answers: KeptAnswers;
  readonly #expiry: Alarm;
  #current: OpenRekey | undefined;

  constructor(parts: CeremonyParts, journal: CeremonyJournal, answers: KeptAnswers) {
    this.#parts = parts;
    this.#members = new CeremonyMembers(parts);
    this.#journal = journal;
    this.#answers = answers;
    this.#expiry = new Alarm(parts, () => this.#live());
  }

  begin(options: RekeyOptions): CeremonyReply {
    if (this.#live() !== undefined) return refused("rekey-under-way");
    if (!this.#parts.isOpen()) return refused("sealed");
    const begun = beginCeremony(this.#parts);
    if (begun === undefined) return refused("not-initialized");
    const { shares, threshold, verify, backup, pgpKeys } = options;
    const pgpFingerprints = pgpKeys.map(({ fingerprint }) => fingerprint);
    const entry = this.#journal.open(
      "rekey",
      { ceremony: begun.approval, labels: this.#parts.custodianLabels() },
      { shares, threshold, verify, ...(pgpKeys.length === 0 ? undefined : { backup, pgpFingerprints }) },
    );
    this.#current = { ...begun, options, entry, next: undefined, busy: false };
    this.#expiry.set(begun.approval.expiresAtMs);
    this.#parts.logger.info("a rekey was started", { shares, threshold, verify });
    return { type: "rekey", status: this.#statusOf(this.#current) };
  }

  status(): CeremonyReply {
    const current = this.#live();
    return { type: "rekey", status: current === undefined ? NONE : this.#statusOf(current) };
  }

  cancel(): CeremonyReply {
    const current = this.#live();
    if (current === undefined || current.busy) return refused("no-such-ceremony");
    current.entry.end("cancelled");
    this.close();
    this.#parts.logger.info("the rekey was cancelled; the current key shares stay valid");
    return { type: "done" };
  }

  /** Forgets the new shares that were given back, and collects them again under another nonce. */
  restartVerification(): CeremonyReply {
    const current = this.#live();
    if (current === undefined) return { type: "rekey", status: NONE };
    if (current.busy) return refused("no-such-ceremony");
    if (current.next !== undefined) {
      const { entropy, clock, logger } = this.#parts;
      const { record } = current.next.verification;
      current.next.verification.close();
      const verification = UnsealCeremony.begin({ record, entropy, nowMs: clock.monotonicMs() });
      current.next = { ...current.next, verification };
      current.entry.verifying({ ceremony: verification, labels: current.options.labels });
      this.#expiry.set(verification.expiresAtMs);
      logger.info("the verification of a rekey was restarted");
    }
    return { type: "rekey", status: this.#statusOf(current) };
  }

  shareKey(): CeremonyReply {
    const current = this.#live();
    return current === undefined ? refused("no-such-ceremony") : begunReply(current);
  }

  /** Takes a share that was given to this node. `nonce` identifies the phase, as in the status. */
  async takeOwn(phase: RekeyPhase, nonce: Uint8Array, share: Uint8Array): Promise<RekeyStep> {
    const current = this.#live();
    if (current === undefined || !equalBytes(nonceOf(current, phase), nonce)) return refused("no-such-ceremony");
    return this.#take(current, phase, share);
  }

  /** Takes a share that was given to another member. */
  async takeFrom(caller: number, request: GivenShare & { readonly phase: RekeyPhase }): Promise<CeremonyReply> {
    const { phase, nonce, proof } = request;
    const current = this.#live();
    if (current === undefined || !equalBytes(nonceOf(current, phase), nonce)) return refused("no-such-ceremony");
    return this.#members.receive(current, caller, request, async (share) => {
      const step = await this.#take(current, phase, share);
      if (step.type === "refused") return step;
      const { status, outcome, shares, pgpShares } = step;
      const context = newSharesContext({ barrierId: current.barrierId, nonce: current.nonce, nodeId: caller });
      const sealedShares = this.#sealShares(shares, { recipientPublicKey: proof.publicKey, context });
      return { type: "rekey-taken", status, outcome, sealedShares, pgpShares };
    });
  }

  /** Wipes collected and created shares and keys. Idempotent. */
  close(): void {
    this.#expiry.set(undefined);
    const current = this.#current;
    this.#current = undefined;
    if (current !== undefined && !current.busy) wipe(current);
  }

  async #take(current: OpenRekey, phase: RekeyPhase, share: Uint8Array): Promise<RekeyStep> {
    const collecting = phase === "approve" ? current.approval : current.next?.verification;
    if (collecting === undefined || current.busy || (phase === "approve" && current.next !== undefined)) {
      return refused("no-such-ceremony");
    }
    const result = collecting.offer(share, this.#parts.clock.monotonicMs());
    switch (result.type) {
      case "invalid-share":
      case "wrong-share":
        current.entry.wrongShare();
        return refused(result.type);
      case "closed":
      case "surplus":
        return refused("no-such-ceremony");
      case "duplicate":
        return this.#taken(current, "collecting");
      case "accepted":
        this.#expiry.set(collecting.expiresAtMs);
        current.entry.given(result.index);
        if (!result.ready) return this.#taken(current, "collecting");
        return phase === "approve"
          ? this.#make(current, { share, nonce: current.nonce })
          : this.#verified(current, { share, nonce: collecting.nonce });
    }
  }

  /** Proves the threshold by decrypting the present root key, then creates the new seal. */
  async #make(current: OpenRekey, last: AnswerRequest): Promise<RekeyStep> {
    const { keyWrap, entropy, clock } = this.#parts;
    current.busy = true;
    try {
      await current.approval.approve(keyWrap);
      const rootKey = entropy.bytes(ROOT_KEY_BYTES);
      const { record, shares } = await this.#createSeal(current, rootKey);
      const verification = UnsealCeremony.begin({
        record: decodeSealRecord(record),
        entropy,
        nowMs: clock.monotonicMs(),
      });
      const made = await sharesFor(current.options.pgpKeys, shares);
      current.next = { rootKey: new SecretBytes(rootKey), record, verification, backup: backupOf(current, made) };
      if (!current.options.verify) return await this.#commit(current, made, last);
      await this.#keep({ ...last, state: verification.nonce }, this.#taken(current, "made", made));
      if (this.#current === current) this.#expiry.set(verification.expiresAtMs);
      current.entry.verifying({ ceremony: verification, labels: current.options.labels });
      this.#settle(current);
      return this.#taken(current, "made", made);
    } catch (error) {
      return this.#fail(current, error);
    }
  }

  /** New shares. The key services of an auto seal stay, and need not encrypt anything. */
  async #createSeal({ options: wanted, recordBytes }: OpenRekey, rootKey: Uint8Array): Promise<NewSeal> {
    const { keyWrap, entropy, keyServices } = this.#parts;
    const present = decodeSealRecord(recordBytes);
    const options = {
      shares: wanted.shares,
      threshold: wanted.threshold,
      barrierId: present.barrierId,
      generation: present.generation + 1,
      rootKey,
    };
    if (present.type === "shamir") return createSeal(options, { keyWrap, entropy });
    const opened = await keyServices.open(present);
    opened.rootKey.wipe();
    try {
      const auto = { ...present, unsealKey: opened.unsealKey.expose() };
      return await createSeal({ ...options, auto }, { keyWrap, entropy });
    } finally {
      opened.unsealKey.wipe();
    }
  }

  /** Verifies that the new shares open the new root key. */
  async #verified(current: OpenRekey, last: AnswerRequest): Promise<RekeyStep> {
    current.busy = true;
    try {
      await current.next?.verification.approve(this.#parts.keyWrap);
    } catch (error) {
      return this.#fail(current, error);
    }
    return this.#commit(current, NO_SHARES, last);
  }

  /**
   * First sends the new root key to every unsealed member: one that applies the change without it has to seal itself.
   */
  async #commit(current: OpenRekey, made: MadeShares, last: AnswerRequest): Promise<RekeyStep> {
    const { next } = current;
    assert(next !== undefined, "what is committed was made");
    current.busy = true;
    try {
      const rootKey = next.rootKey.expose();
      this.#parts.stageRootKey(rootKey);
      const { record, backup, verification } = next;
      const [{ failed }] = await Promise.all([
        this.#members.distribute(current, rootKey, "stage"),
        this.#keep({ ...last, state: sealIdOf(verification.record) }, this.#taken(current, "committed", made)),
      ]);
      const { shares, threshold, labels } = current.options;
      const change = { rootKey, record, previous: current.recordBytes, labels, backup };
      const outcome = await this.#parts.commitRekey(change);
      this.#parts.logger.info("the cluster was rekeyed", { shares, threshold, outcome, notReached: failed.join(" ") });
      current.entry.end("complete", { failed });
      return this.#taken(current, outcome, made);
    } catch (error) {
      for (const share of made.shares) share.wipe();
      current.entry.end("failed");
      this.#parts.logger.error("the rekey was not committed; the current key shares stay valid", {
        cause: String(error),
      });
      return refused("not-committed");
    } finally {
      this.#settle(current);
      if (this.#current === current) this.close();
    }
  }

  async #keep(key: AnswerKey, answer: RekeyProgress): Promise<void> {
    const sealed = sealAnswer(key, answer);
    await this.#answers.askMembers({ type: "keep-answer", id: answerIdOf(key), owner: "", sealed });
  }

  #fail(current: OpenRekey, error: unknown): Refused {
    current.entry.end("failed");
    this.#settle(current);
    if (this.#current === current) this.close();
    this.#parts.logger.error("the rekey failed; the current key shares stay valid", { cause: String(error) });
    return refused("unseal-failed");
  }

  /** Wipes, at the end of a step, what was closed while the step was running. */
  #settle(current: OpenRekey): void {
    current.busy = false;
    if (this.#current !== current) wipe(current);
  }

  #taken(current: OpenRekey, outcome: RekeyOutcome, made = NO_SHARES): Exclude<RekeyStep, Refused> {
    return { type: "taken", status: this.#statusOf(current), outcome, ...made };
  }

  #statusOf({ nonce, options, approval, next }: OpenRekey): RekeyStatus {
    return {
      nonce,
      shares: options.shares,
      threshold: options.threshold,
      progress: approval.progress,
      required: approval.record.threshold,
      verify: options.verify,
      verificationNonce: next === undefined ? NO_BYTES : next.verification.nonce,
      verificationProgress: next?.verification.progress ?? 0,
      pgpFingerprints: options.pgpKeys.map(({ fingerprint }) => fingerprint),
      backup: options.backup,
    };
  }

  #sealShares(shares: readonly SecretBytes[], to: { recipientPublicKey: Uint8Array; context: Uint8Array }): Uint8Array {
    if (shares.length === 0) return NO_BYTES;
    const plaintext = concatBytes(shares.map((share) => share.expose()));
    for (const share of shares) share.wipe();
    const sealed = sealTo({ ...to, plaintext }, this.#parts.entropy);
    plaintext.fill(0);
    return sealed;
  }

  /** The running rekey, unless it has expired or the seal has changed since. */
  #live(): OpenRekey | undefined {
    const current = this.#current;
    if (current === undefined || current.busy) return current;
    const record = this.#parts.sealRecord();
    const stale = record === undefined || !equalBytes(record, current.recordBytes) || !this.#parts.isOpen();
    const collecting = current.next?.verification ?? current.approval;
    if (!stale && !collecting.isClosed(this.#parts.clock.monotonicMs())) return current;
    current.entry.end(stale ? "interrupted" : "expired");
    this.close();
    return undefined;
  }
}

function backupOf({ nonce, options }: OpenRekey, { pgpShares }: MadeShares): KeyBackup | undefined {
  if (!options.backup || pgpShares.length === 0) return undefined;
  const keys = options.pgpKeys.map(({ fingerprint }, i) => ({ fingerprint, message: pgpShares[i] as Uint8Array }));
  return { nonce, keys };
}

function nonceOf(current: OpenRekey, phase: RekeyPhase): Uint8Array {
  return phase === "approve" ? current.nonce : (current.next?.verification.nonce ?? NO_BYTES);
}

function wipe({ approval, entry, next }: OpenRekey): void {
  entry.end("interrupted");
  approval.close();
  next?.verification.close();
  next?.rootKey.wipe();
}
