/**
 * Executes repeated writes once. A client that does not know the outcome of a write sends it again, to any node, with
 * the same idempotency key; it takes effect once and gets the same response. The command of the write also creates a
 * row for the key, guarded by the row's absence. Of two concurrent attempts one commits; the other conflicts, runs
 * again, finds the row and returns the stored response.
 *
 * Rows are swept, and a proposal that a partition delayed can arrive long afterwards. To keep it from taking effect a
 * second time, it also guards a fence, which the sweep moves before it deletes. Correctness therefore depends on no
 * clock; clocks only decide how long to wait.
 */
import type { Barrier } from "@strongroom/barrier";
import { assert, ByteReader, ByteWriter, type Entropy, NO_BYTES, StrongroomError, utf8 } from "@strongroom/runtime";
import { OutcomeUnknownError, type ReplicatedStore, type Transaction } from "@strongroom/storage";
import type { CoreRequest, CoreResult } from "../request/request.ts";
import { AnswerSeal, digestRequest, type ResolvedRequest } from "./answer-seal.ts";
import { bucketOf, fenceKey, idempotencyRowKey, minuteOf, parseIdempotencyKey } from "./idempotency-key.ts";
import { decodeAnswer, encodeAnswer } from "./stored-answer.ts";

/** Maximum difference between the time in an idempotency key and most voters' clocks, in either direction. */
const KEY_WINDOW_MS = 10 * 60_000;

const ROW_PURPOSE = "request-id";
const FENCE_PURPOSE = "request-id-fence";
const FENCE_FORMAT = 1;
const MAC_LABEL = utf8("strongroom request id v1");

type IdempotencyKeyErrorCode = "idempotency_key_invalid" | "idempotency_key_reused" | "idempotency_key_expired";

/** The request was not executed. */
class IdempotencyKeyError extends StrongroomError {
  readonly code: IdempotencyKeyErrorCode;
  /** True if the error depends on state, as for a key that is already in use: it then needs a fresh state. */
  readonly fromState: boolean;

  constructor(code: IdempotencyKeyErrorCode, message: string) {
    super(message);
    this.code = code;
    this.fromState = code === "idempotency_key_reused";
  }
}

export interface IdempotencyParts {
  readonly store: Pick<ReplicatedStore, "presentMs">;
  readonly barrier: Barrier;
  readonly entropy: Entropy;
}

export class Idempotency {
  readonly #parts: IdempotencyParts;

  constructor(parts: IdempotencyParts) {
    this.#parts = parts;
  }

  /**
   * Call it before a write's transaction; undefined for a write without an idempotency key. Throws
   * `IdempotencyKeyError` for an invalid or expired one, and `SealedError`.
   */
  begin(request: CoreRequest): OnceOnly | undefined {
    if (request.idempotencyKey === undefined) return undefined;
    const id = parseIdempotencyKey(request.idempotencyKey);
    if (id === undefined) {
      throw new IdempotencyKeyError(
        "idempotency_key_invalid",
        "an Idempotency-Key (over gRPC: request_id) must be a UUIDv7, a new one for each write",
      );
    }
    const { store, barrier, entropy } = this.#parts;
    // Uses the clocks instead of the log time, which stays ahead of correct clients after the clocks were set back.
    if (Math.abs(id.timeMs - store.presentMs()) > KEY_WINDOW_MS) throw expired();
    const mac = barrier.hashTokenId(
      new ByteWriter()
        .bytes(MAC_LABEL)
        .bytes(request.token ?? NO_BYTES)
        .bytes(id.bytes)
        .finish(),
    );
    const rowKey = idempotencyRowKey(id, mac);
    const sealOf: SealOf = (resolved) =>
      new AnswerSeal({ id: id.bytes, digest: digestRequest(request, resolved), rowKey, entropy });
    return new OnceOnly({ barrier, rowKey, bucket: bucketOf(minuteOf(id.timeMs)), sealOf });
  }
}

type SealOf = (resolved?: ResolvedRequest) => AnswerSeal;

/** One write with one idempotency key. */
export class OnceOnly {
  readonly #barrier: Barrier;
  readonly #rowKey: Uint8Array;
  readonly #bucket: number;
  readonly #sealOf: SealOf;

  constructor(parts: { barrier: Barrier; rowKey: Uint8Array; bucket: number; sealOf: SealOf }) {
    this.#barrier = parts.barrier;
    this.#rowKey = parts.rowKey;
    this.#bucket = parts.bucket;
    this.#sealOf = parts.sealOf;
  }

  /** Stores the response if the transaction writes anything. Call it after `stored` has found none. */
  store(tx: Transaction, result: CoreResult, resolved?: ResolvedRequest): void {
    if (tx.dirty) this.complete(tx, result, resolved);
  }

  /** Takes the key for a call that follows the commit. Repetitions get `outcome_unknown` until `complete` or `release`. */
  claim(tx: Transaction, resolved: ResolvedRequest): void {
    this.#barrier.rows(tx, ROW_PURPOSE).put(this.#rowKey, this.#sealOf(resolved).seal(NO_BYTES));
  }

  /** Frees a claimed key. */
  release(tx: Transaction): void {
    tx.delete(this.#rowKey);
  }

  /** Stores the response. */
  complete(tx: Transaction, result: CoreResult, resolved?: ResolvedRequest): void {
    const answer = encodeAnswer(result);
    this.#barrier.rows(tx, ROW_PURPOSE).put(this.#rowKey, this.#sealOf(resolved).seal(answer));
    answer.fill(0);
  }

  /**
   * Returns the stored response if the request was executed before. Throws `IdempotencyKeyError` if the key was used
   * for another request or its rows are being swept.
   */
  stored(tx: Transaction, resolved?: ResolvedRequest): CoreResult | undefined {
    if (readFence(tx, this.#barrier, this.#bucket) >= this.#bucket) throw expired();
    const row = this.#barrier.rows(tx, ROW_PURPOSE).get(this.#rowKey);
    if (row === undefined) return undefined;
    // A gate seals its response for the request as it was sent.
    const answer = this.#sealOf(resolved).open(row) ?? this.#sealOf().open(row);
    if (answer?.length === 0) {
      throw new OutcomeUnknownError("a plugin has been called with this Idempotency-Key, and its answer is not known");
    }
    if (answer !== undefined) return decodeAnswer(answer);
    throw new IdempotencyKeyError(
      "idempotency_key_reused",
      "this Idempotency-Key (over gRPC: request_id) was used for another request; create a new one for each write",
    );
  }
}

/** The newest swept bucket with the same fence as this one, -1 if there is none; guarded. */
function readFence(tx: Transaction, barrier: Barrier, bucket: number): number {
  const bytes = barrier.rows(tx, FENCE_PURPOSE).get(fenceKey(bucket));
  if (bytes === undefined) return -1;
  const reader = new ByteReader(bytes);
  assert(reader.u8() === FENCE_FORMAT, "a fence has a known format");
  return reader.u48();
}

/**
 * Raises the fence of a bucket. After its commit, no write with an idempotency key of this bucket takes effect, nor one
 * of an earlier bucket with the same fence.
 */
export function raiseFence(tx: Transaction, barrier: Barrier, bucket: number): void {
  if (readFence(tx, barrier, bucket) >= bucket) return;
  barrier.rows(tx, FENCE_PURPOSE).put(fenceKey(bucket), new ByteWriter(7).u8(FENCE_FORMAT).u48(bucket).finish());
}

function expired(): IdempotencyKeyError {
  return new IdempotencyKeyError(
    "idempotency_key_expired",
    "the Idempotency-Key (over gRPC: request_id) differs by more than ten minutes from the servers' clocks; " +
      "check whether the write took effect, correct the client's clock, and create a new key",
  );
}
