/**
 * Replaces the key shares of an unsealed namespace. Its key stays the same, so only the seal record changes. The
 * progress is replicated, and continues on any node.
 */
import type { BarrierView } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { fromHex, SecretBytes, toHex } from "@strongroom/runtime";
import {
  CeremonyRefusedError,
  decodeSealRecord,
  type RekeyOptions,
  type RekeyProgress,
  type RekeyStatus,
  type SealConfig,
  sealIdOf,
  sharesFor,
} from "@strongroom/seal";
import type { Transaction } from "@strongroom/storage";
import type { SealableNamespace } from "../common/namespace.ts";
import { sealScopeOf } from "../common/system-scope.ts";
import type { SealGate } from "../node/seal-gate.ts";
import type { NamespaceSeals, NamespaceSealsParts } from "./namespace-seals.ts";
import type { SubmittedShare } from "./share-collection.ts";

const PATH = "rekey";
const NONCE_BYTES = 16;
const NOT_PENDING = "no new shares are waiting for their verification";

/** Bytes are in hexadecimal. */
interface Rekey extends SealConfig {
  readonly nonce: string;
  readonly verify: boolean;
  readonly pgpKeys: readonly { readonly bytes: string; readonly fingerprint: string }[];
  /** The new seal record, while its shares are being verified. */
  readonly pending?: { readonly nonce: string; readonly record: string };
}

const ROW = new JsonRow<Rekey>("the rekey of a namespace", { version: 1 });
const NO_REKEY: Rekey = { nonce: "", shares: 0, threshold: 0, verify: false, pgpKeys: [] };
const NO_SHARES = { shares: [], pgpShares: [] } as const;

export interface RekeyShare extends SubmittedShare {
  readonly nonce: Uint8Array;
}

interface NamespaceRekeysParts extends Pick<NamespaceSealsParts, "keys" | "collection" | "entropy"> {
  readonly seals: NamespaceSeals;
  readonly seal: Pick<SealGate, "operations">;
}

/** The methods throw `CeremonyRefusedError` for a step out of order, and the errors of `ShareCollection.add`. */
export class NamespaceRekeys {
  readonly #parts: NamespaceRekeysParts;

  constructor(parts: NamespaceRekeysParts) {
    this.#parts = parts;
  }

  async status(tx: Transaction, namespace: SealableNamespace): Promise<RekeyStatus> {
    const rekey = this.#get(tx, namespace);
    const { progress } = await this.#parts.collection.progress(tx, namespace, (rekey.pending ?? rekey).nonce);
    return statusOf(rekey, this.#parts.seals.record(tx, namespace), progress);
  }

  begin(
    tx: Transaction,
    namespace: SealableNamespace,
    options: Pick<RekeyOptions, "shares" | "threshold" | "verify" | "pgpKeys">,
  ): void {
    if (this.#get(tx, namespace) !== NO_REKEY) throw new CeremonyRefusedError("rekey already in progress");
    const pgpKeys = options.pgpKeys.map(({ bytes, fingerprint }) => ({ bytes: toHex(bytes), fingerprint }));
    this.#put(tx, namespace, { ...options, pgpKeys, nonce: this.#nonce() });
  }

  cancel(tx: Transaction, namespace: SealableNamespace): void {
    this.#view(tx, namespace).delete(PATH);
    this.#parts.collection.reset(tx, namespace);
  }

  /** Counts a current share. The last one gets the new shares, which the caller wipes. */
  async approve(tx: Transaction, namespace: SealableNamespace, submitted: RekeyShare): Promise<RekeyProgress> {
    const { seals, collection } = this.#parts;
    const rekey = this.#get(tx, namespace);
    if (toHex(submitted.nonce) !== rekey.nonce) return this.#repeat(tx, namespace, submitted, wrongNonce(rekey));
    if (rekey.pending !== undefined)
      return this.#repeat(tx, namespace, submitted, "the rekey is approved; verify its new shares");
    const current = seals.record(tx, namespace);
    const added = await collection.add(tx, namespace, { ...submitted, record: current, purpose: rekey.nonce });
    if (!(added instanceof SecretBytes))
      return { status: statusOf(rekey, current, added.progress), outcome: "collecting", ...NO_SHARES };
    const { record, shares } = await seals.split(added, rekey);
    const pgpKeys = rekey.pgpKeys.map(({ bytes, fingerprint }) => ({ bytes: fromHex(bytes), fingerprint }));
    const made = await sharesFor(pgpKeys, shares);
    if (!rekey.verify) {
      this.#finish(tx, namespace, record);
      const answer = { status: statusOf(rekey, current, 0), outcome: "committed", ...made } as const;
      return this.#keep(namespace, submitted, sealIdOf(decodeSealRecord(record)), answer);
    }
    const after = { ...rekey, pending: { nonce: this.#nonce(), record: toHex(record) } };
    this.#put(tx, namespace, after);
    const status = statusOf(after, current, 0);
    return this.#keep(namespace, submitted, status.verificationNonce, { status, outcome: "made", ...made });
  }

  /** Counts a new share. The last one makes the new shares valid. */
  async verify(tx: Transaction, namespace: SealableNamespace, submitted: RekeyShare): Promise<RekeyProgress> {
    const { seals, collection } = this.#parts;
    const rekey = this.#get(tx, namespace);
    const { pending } = rekey;
    if (pending?.nonce !== toHex(submitted.nonce))
      return this.#repeat(tx, namespace, submitted, pending === undefined ? NOT_PENDING : wrongNonce(rekey));
    const [current, record] = [seals.record(tx, namespace), decodeSealRecord(fromHex(pending.record))];
    const added = await collection.add(tx, namespace, { ...submitted, record, purpose: pending.nonce });
    if (!(added instanceof SecretBytes))
      return { status: statusOf(rekey, current, added.progress), outcome: "collecting", ...NO_SHARES };
    added.wipe();
    this.#finish(tx, namespace, fromHex(pending.record));
    const status = statusOf(rekey, current, record.threshold);
    return this.#keep(namespace, submitted, sealIdOf(record), { status, outcome: "committed", ...NO_SHARES });
  }

  restartVerification(tx: Transaction, namespace: SealableNamespace): void {
    const rekey = this.#get(tx, namespace);
    if (rekey.pending === undefined) throw new CeremonyRefusedError(NOT_PENDING);
    this.#put(tx, namespace, { ...rekey, pending: { ...rekey.pending, nonce: this.#nonce() } });
    this.#parts.collection.reset(tx, namespace);
  }

  /** The members have the answer before its transaction commits, so it outlives this node. */
  async #keep(
    { id }: SealableNamespace,
    { share, nonce }: RekeyShare,
    state: Uint8Array,
    answer: RekeyProgress,
  ): Promise<RekeyProgress> {
    await this.#parts.seal.operations.keepRekeyAnswer(id, { share, nonce, state }, answer);
    return answer;
  }

  /** Returns the last answer to a client that has lost it. Any other request gets `refusal`. */
  async #repeat(
    tx: Transaction,
    namespace: SealableNamespace,
    submitted: RekeyShare,
    refusal: string,
  ): Promise<RekeyProgress> {
    const { seals, seal } = this.#parts;
    const states = [sealIdOf(seals.record(tx, namespace)), fromHex(this.#get(tx, namespace).pending?.nonce ?? "")];
    const answer = await seal.operations.findRekeyAnswer(submitted, states);
    if (answer === undefined) throw new CeremonyRefusedError(refusal);
    return answer;
  }

  #finish(tx: Transaction, namespace: SealableNamespace, record: Uint8Array): void {
    this.#parts.seals.putRecord(tx, namespace, record);
    this.#view(tx, namespace).delete(PATH);
  }

  #nonce(): string {
    return toHex(this.#parts.entropy.bytes(NONCE_BYTES));
  }

  #get(tx: Transaction, namespace: SealableNamespace): Rekey {
    return ROW.read(this.#view(tx, namespace), PATH) ?? NO_REKEY;
  }

  #put(tx: Transaction, namespace: SealableNamespace, rekey: Rekey): void {
    ROW.write(this.#view(tx, namespace), PATH, rekey);
  }

  #view(tx: Transaction, namespace: SealableNamespace): BarrierView {
    return this.#parts.keys.view(tx, sealScopeOf(namespace));
  }
}

function wrongNonce(rekey: Rekey): string {
  return rekey === NO_REKEY ? "no rekey in progress" : "incorrect nonce; the status of the rekey shows it";
}

/** `progress` counts the shares of the present phase. */
function statusOf(
  { nonce, shares, threshold, verify, pgpKeys, pending }: Rekey,
  current: SealConfig,
  progress: number,
): RekeyStatus {
  return {
    nonce: fromHex(nonce),
    shares,
    threshold,
    progress: pending === undefined ? progress : current.threshold,
    required: current.threshold,
    verify,
    verificationNonce: fromHex(pending?.nonce ?? ""),
    verificationProgress: pending === undefined ? 0 : progress,
    pgpFingerprints: pgpKeys.map(({ fingerprint }) => fingerprint),
    backup: false,
  };
}
