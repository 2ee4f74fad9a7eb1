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
  type PgpKey,
  type RekeyOptions,
  type RekeyStatus,
  type SealConfig,
} from "@strongroom/seal";
import type { Transaction } from "@strongroom/storage";
import type { SealableNamespace } from "../common/namespace.ts";
import { sealScopeOf } from "../common/system-scope.ts";
import type { NamespaceSeals, NamespaceSealsParts } from "./namespace-seals.ts";
import type { SubmittedShare } from "./share-collection.ts";

const PATH = "rekey";
const NONCE_BYTES = 16;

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

export interface RekeyShare extends SubmittedShare {
  readonly nonce: Uint8Array;
}

interface Approval {
  readonly status: RekeyStatus;
  /** The new shares, after the last required share. The caller wipes them. */
  readonly created?: { readonly shares: readonly SecretBytes[]; readonly pgpKeys: readonly PgpKey[] };
}

interface NamespaceRekeysParts extends Pick<NamespaceSealsParts, "keys" | "collection" | "entropy"> {
  readonly seals: NamespaceSeals;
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

  /** Counts a current share. */
  async approve(tx: Transaction, namespace: SealableNamespace, submitted: RekeyShare): Promise<Approval> {
    const { seals, collection } = this.#parts;
    const rekey = this.#get(tx, namespace);
    checkNonce(submitted, rekey.nonce);
    if (rekey.pending !== undefined) throw new CeremonyRefusedError("the rekey is approved; verify its new shares");
    const current = seals.record(tx, namespace);
    const added = await collection.add(tx, namespace, { ...submitted, record: current, purpose: rekey.nonce });
    if (!(added instanceof SecretBytes)) return { status: statusOf(rekey, current, added.progress) };
    const { record, shares } = await seals.split(added, rekey);
    const after = rekey.verify ? { ...rekey, pending: { nonce: this.#nonce(), record: toHex(record) } } : rekey;
    if (rekey.verify) this.#put(tx, namespace, after);
    else this.#finish(tx, namespace, record);
    const pgpKeys = rekey.pgpKeys.map(({ bytes, fingerprint }) => ({ bytes: fromHex(bytes), fingerprint }));
    return { status: statusOf(after, current, 0), created: { shares, pgpKeys } };
  }

  /** Counts a new share. Undefined once the new shares are valid. */
  async verify(tx: Transaction, namespace: SealableNamespace, submitted: RekeyShare): Promise<RekeyStatus | undefined> {
    const { seals, collection } = this.#parts;
    const rekey = this.#get(tx, namespace);
    const { nonce, record } = pendingOf(rekey);
    checkNonce(submitted, nonce);
    const added = await collection.add(tx, namespace, {
      ...submitted,
      record: decodeSealRecord(fromHex(record)),
      purpose: nonce,
    });
    if (!(added instanceof SecretBytes)) return statusOf(rekey, seals.record(tx, namespace), added.progress);
    added.wipe();
    this.#finish(tx, namespace, fromHex(record));
    return undefined;
  }

  restartVerification(tx: Transaction, namespace: SealableNamespace): void {
    const rekey = this.#get(tx, namespace);
    this.#put(tx, namespace, { ...rekey, pending: { ...pendingOf(rekey), nonce: this.#nonce() } });
    this.#parts.collection.reset(tx, namespace);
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

function checkNonce({ nonce }: RekeyShare, expected: string): void {
  if (expected === "") throw new CeremonyRefusedError("no rekey in progress");
  if (toHex(nonce) !== expected) throw new CeremonyRefusedError("incorrect nonce; the status of the rekey shows it");
}

function pendingOf({ pending }: Rekey): NonNullable<Rekey["pending"]> {
  if (pending === undefined) throw new CeremonyRefusedError("no new shares are waiting for their verification");
  return pending;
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
