/**
 * The audit log of one worker. Records are written together with all others of their turn; callers that must wait for
 * the write use `recorded`. While the disk accepts nothing, requests fail before they are executed, and the first
 * record after that says how many did.
 */
import {
  asError,
  type Clock,
  type Entropy,
  HOUR_MS,
  type Logger,
  type Metrics,
  MIB,
  type NodeCondition,
  type RuntimeParts,
  type Timers,
} from "@strongroom/runtime";
import { AUDIT_UNAVAILABLE } from "./audit-conditions.ts";
import { type AuditLogMetrics, auditLogMetrics } from "./audit-metrics.ts";
import { BatchRanges } from "./batch-ranges.ts";
import { AuditUnavailableError } from "./errors.ts";
import { type CeremonyStepRecord, ceremonyJson } from "./record/ceremony.ts";
import {
  authJson,
  countedAuthJson,
  countedRequestJson,
  type EncodedAuth,
  encodeAuth,
  endedJson,
  requestJson,
  responseJson,
} from "./record/encode.ts";
import { quote } from "./record/quote.ts";
import type {
  AuditAuth,
  AuditDecision,
  AuditMount,
  AuditOutcome,
  AuditRequest,
  AuditResponse,
} from "./record/types.ts";
import { RefusalMeter } from "./refusals.ts";
import type { AuditSalt, SaltSource } from "./salt.ts";
import { headSigner } from "./signing/signature.ts";
import type { ControlEvent, StreamEnd } from "./stream/control-record.ts";
import type { AuditDisk } from "./stream/disk.ts";
import { segmentsOf } from "./stream/names.ts";
import { REFUSED_OWNER } from "./stream/owners.ts";
import type { StreamWriter, StreamWriterParts } from "./stream/stream-writer.ts";
import { type Placement, WorkerStreams } from "./stream/worker-streams.ts";

export interface AuditLogOptions {
  readonly node: string;
  readonly nodeId?: string;
  readonly worker: string;
  readonly segmentBytes?: number;
  readonly segmentAgeMs?: number;
  /** See `shareBytesOf`. Without it all records go to the shared stream. */
  readonly shareBytes?: number;
  /** Records are synced before `recorded` resolves. */
  readonly fsync?: boolean;
}

export interface AuditLogParts extends RuntimeParts, Pick<StreamWriterParts, "store"> {
  readonly disk: AuditDisk;
  readonly salt: AuditSalt;
  /** The source of the key that signs the stream. Without it the stream is not signed. */
  readonly keys?: SaltSource | undefined;
  readonly entropy: Entropy;
  readonly metrics: Metrics;
}

/** A member that gets the root key from this node after a restart. */
export interface MemberUnsealRecord {
  readonly name: string;
  readonly id: string;
  readonly address: string;
}

/** A request whose record was added. Its response's record shares the text. */
export interface RecordedRequest extends Placement {
  readonly auth: string;
  readonly request: string;
  readonly mount: AuditMount | undefined;
  readonly isList: boolean;
  /** The batch in which it is written. */
  readonly batch: number;
  /** The size of its records so far. */
  bytes: number;
}

/** The reason why a request was refused before anything was executed. */
export interface Refusal {
  readonly code: string;
  readonly message: string;
}

const RETRY_MS = 100;
/** The interval of the counts of refusals, and of signatures. */
const TICK_MS = 1000;

export class AuditLog {
  readonly #streams: WorkerStreams;
  /** The writer of the shared stream. */
  readonly #writer: StreamWriter;
  readonly #salt: AuditSalt;
  readonly #keys: SaltSource | undefined;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #logger: Logger;
  readonly #fsync: boolean;
  readonly #refusals = new RefusalMeter();
  readonly #metrics: AuditLogMetrics;
  readonly #unavailable: NodeCondition;
  readonly #disk: AuditDisk;
  /** The events of `control` that the disk has not accepted yet. */
  readonly #events: ControlEvent[] = [];
  readonly #stopTicks: () => void;
  #auths = new WeakMap<object, EncodedAuth>();
  #authsSealed = false;
  #clearAccessors = false;
  #waiting: PromiseWithResolvers<void> | undefined;
  #batch = 0;
  /** With `fsync`: earlier batches were synced or are among the lost ones. */
  #syncedBatches = 0;
  readonly #lostBatches = new BatchRanges();
  #failed:
    | { readonly error: AuditUnavailableError; readonly reason: string; readonly atMs: number; refused: number }
    | undefined;
  #closed = false;

  constructor(options: AuditLogOptions, parts: AuditLogParts) {
    const { metrics, timers } = parts;
    this.#streams = new WorkerStreams(
      {
        node: options.node,
        nodeId: options.nodeId,
        worker: options.worker,
        segmentBytes: options.segmentBytes ?? 64 * MIB,
        segmentAgeMs: options.segmentAgeMs ?? 24 * HOUR_MS,
        shareBytes: options.shareBytes ?? Number.POSITIVE_INFINITY,
        fsync: options.fsync ?? false,
      },
      parts,
    );
    this.#writer = this.#streams.shared;
    this.#salt = parts.salt;
    this.#keys = parts.keys;
    this.#clock = parts.clock;
    this.#timers = timers;
    this.#logger = parts.logger;
    this.#fsync = options.fsync ?? false;
    this.#metrics = auditLogMetrics(metrics);
    this.#disk = parts.disk;
    this.#unavailable = metrics.condition(AUDIT_UNAVAILABLE, parts.clock);
    this.#unavailable.clear();
    this.#stopTicks = timers.every(TICK_MS, () => {
      if (this.#failed !== undefined) this.#probe();
      this.#streams.renewShares();
      this.#writeRefusals();
      this.sign();
    });
  }

  /** True from a write that the disk has refused until one that it accepts. */
  get isUnavailable(): boolean {
    return this.#failed !== undefined;
  }

  /** The last written record of each open stream. */
  get heads(): readonly StreamEnd[] {
    return [...this.#streams.writers].flatMap(({ head }) => head ?? []);
  }

  /** Resolves when the written records would survive a power failure. Rejects with the disk's error. */
  sync(): Promise<void> {
    return this.#streams.sync();
  }

  /** Signs each stream that has grown since its last signature. A sealed node does so after its unseal. */
  sign(): void {
    if (this.#keys === undefined || this.#failed !== undefined) return;
    const unsigned = [...this.#streams.writers].filter((writer) => writer.unsigned);
    if (unsigned.length === 0) return;
    try {
      const signer = headSigner(this.#keys);
      if (signer === undefined) return;
      for (const writer of unsigned) writer.add(signer);
      this.recorded().catch(() => undefined);
    } catch (error) {
      // Another thread can seal the node at any moment.
      if (!this.#keys.sealed) this.#logger.warn("the audit stream could not be signed", { error: asError(error) });
    }
  }

  /**
   * Begins a signed stream if the node has none. The directory of a stopped node then shows that it has served no request,
   * and cannot be taken for one whose records are lost. A sealed node cannot sign, and writes nothing.
   */
  recordIdleness(): void {
    try {
      if (this.#keys === undefined || this.#writer.pending > 0 || segmentsOf(this.#disk.list()).length > 0) return;
      const signer = headSigner(this.#keys);
      if (signer !== undefined) this.#writer.add(signer);
    } catch (error) {
      this.#logger.warn("the audit stream could not be begun", { error: asError(error) });
    }
  }

  /** Whether accessors are recorded in clear, because a device requires it. */
  set clearAccessors(clear: boolean) {
    if (clear !== this.#clearAccessors) this.#auths = new WeakMap();
    this.#clearAccessors = clear;
  }

  /** The HMAC of `input` as in the records. */
  hash(input: string): string {
    return this.#salt.hash(input);
  }

  /**
   * Adds a request's record; `error` is the reason why it will not be executed. `caller` is an object that identifies
   * the content of `auth` during its lifetime. Throws `AuditUnavailableError` while nothing can be recorded.
   */
  request(
    request: AuditRequest,
    who?: { readonly caller: object; readonly auth: () => AuditAuth; readonly decision: AuditDecision },
    error?: string,
  ): RecordedRequest {
    const startMs = this.#clock.monotonicMs();
    this.#assertWritable();
    const encoded = who === undefined ? undefined : this.#authOf(who.caller, who.auth);
    const auth = authJson(encoded, who?.decision);
    const requestText = requestJson(request, encoded, this.#options());
    const { owner = "root" } = request;
    const recorded: RecordedRequest = {
      auth: auth === "" ? "" : `,"auth":${auth}`,
      request: `,"request":${requestText}`,
      mount: request.mount,
      isList: request.operation === "list",
      batch: this.#batch,
      owner,
      isSurplus: this.#streams.isSurplus(owner),
      bytes: 0,
    };
    recorded.bytes = this.#streams.add(
      `{"time":"${this.#writer.time()}","type":"request"${recorded.auth}${recorded.request}${errorJson(error)}${this.#writer.leadJson}`,
      recorded,
      "request",
    );
    this.#metrics.requests.observe(this.#clock.monotonicMs() - startMs);
    return recorded;
  }

  /** Adds a response's record. Throws `AuditUnavailableError`, also if the record of its request was lost meanwhile. */
  response(to: RecordedRequest, response: AuditResponse | undefined, error?: string, outcome?: AuditOutcome): void {
    const startMs = this.#clock.monotonicMs();
    this.#assertWritable();
    if (this.#lostBatches.has(to.batch)) {
      throw new AuditUnavailableError(
        "the audit record of this request was lost because the disk failed, so the response is withheld",
      );
    }
    const options = this.#options();
    const given = response?.auth === undefined ? "" : authJson(encodeAuth(response.auth, options), undefined);
    const text = responseJson(response ?? NOTHING, to.mount, to.isList, options, given);
    const member = text === "" ? "" : `,"response":${text}`;
    // After a login the identity is known.
    const auth = to.auth !== "" || given === "" ? to.auth : `,"auth":${given}`;
    to.bytes += this.#streams.add(
      `{"time":"${this.#writer.time()}","type":"response"${auth}${to.request}${member}${errorJson(error)}${outcomeJson(outcome, options.salt)}${this.#writer.leadJson}`,
      to,
      "response",
    );
    this.#metrics.responses.observe(this.#clock.monotonicMs() - startMs);
  }

  /**
   * Records a refused request completely or, for a source that is refused constantly, as part of a count, so that
   * refusals, which cost the client nothing, cannot fill the disk. True if two records were added.
   */
  refusal(request: AuditRequest, refusal: Refusal, who?: Parameters<AuditLog["request"]>[1]): boolean {
    this.#assertWritable();
    if (!this.#refusals.admit(request.remoteAddress)) {
      this.#refusals.count(this.#subjectOf(request, who), refusal.code);
      return false;
    }
    const recorded = this.request(request, who, refusal.message);
    this.response(recorded, undefined, refusal.message, { status: refusal.code });
    return true;
  }

  /** Records a step of a ceremony, also on a sealed node: it contains nothing that would need an HMAC. */
  ceremony(step: CeremonyStepRecord): void {
    this.#writer.add(`{"time":"${this.#writer.time()}","type":"ceremony","ceremony":${ceremonyJson(step)}`);
    this.recorded().catch(() => undefined);
  }

  /** Resolves when it is written: the member must not get the root key unrecorded. Rejects like `recorded`. */
  memberUnseal({ name, id, address }: MemberUnsealRecord): Promise<void> {
    const member = `{"name":${quote(name)},"id":${quote(id)},"remote_address":${quote(address)}}`;
    this.#writer.add(`{"time":"${this.#writer.time()}","type":"member-unseal","member":${member}`);
    return this.recorded();
  }

  /** Writes an event before it returns. If the disk refuses it, each later write includes it until one succeeds. */
  control(event: ControlEvent): void {
    this.#events.push(event);
    this.#flush();
  }

  /**
   * Resolves when the records of this turn are written, and rejects with `AuditUnavailableError` if that fails. Call it
   * in the turn in which the record was added.
   */
  recorded(): Promise<void> {
    if (this.#waiting === undefined && !this.#streams.hasPending) return DONE;
    if (this.#waiting === undefined) {
      this.#waiting = Promise.withResolvers<void>();
      // A request can fail for another reason before it waits for its record.
      this.#waiting.promise.catch(() => undefined);
      this.#timers.immediate(() => this.#flush());
    }
    return this.#waiting.promise;
  }

  /** Counts a response that was withheld. */
  responseFailed(): void {
    this.#metrics.withheldResponses.add();
  }

  /** Writes the remaining records and the stream's end, and drops what can no longer be written. Idempotent. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#stopTicks();
    this.#writeRefusals();
    this.sign();
    await this.recorded().catch(() => undefined);
    await this.#streams.end();
  }

  #flush(): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    try {
      this.#write();
    } catch (error) {
      waiting?.reject(error);
      return;
    }
    if (!this.#fsync) {
      waiting?.resolve();
      return;
    }
    const written = this.#batch;
    this.#streams.sync().then(
      () => {
        this.#syncedBatches = Math.max(this.#syncedBatches, written);
        waiting?.resolve();
      },
      (error: unknown) => {
        this.#lostBatches.add(this.#syncedBatches, written);
        this.#syncedBatches = Math.max(this.#syncedBatches, written);
        waiting?.reject(this.#fail(error));
      },
    );
  }

  /** Lets a worker without requests notice that the disk works again. A full disk may still take one short record. */
  #probe(): void {
    try {
      if (this.#waiting === undefined && this.#disk.level().freeBytes >= MIB) this.#write(0);
    } catch {
      // The next tick tries again.
    }
  }

  /** A failure counts as `refused` requests. */
  #write(refused = 1): void {
    const failed = this.#failed;
    if (failed !== undefined) {
      this.#writer.addControl({ event: "resumed", error: failed.reason, refused: failed.refused });
    }
    for (const event of this.#events) this.#writer.addControl(event);
    const batch = this.#batch++;
    try {
      this.#streams.flush();
    } catch (error) {
      this.#lostBatches.add(batch, batch + 1);
      throw this.#fail(error, refused);
    }
    this.#events.length = 0;
    if (failed === undefined) return;
    this.#logger.warn("the audit stream can be written again", { refused: failed.refused });
    this.#unavailable.clear();
    this.#failed = undefined;
  }

  /** While nothing can be recorded, an occasional request tests the disk before it is executed. */
  #assertWritable(): void {
    const failed = this.#failed;
    if (failed === undefined) return;
    if (this.#clock.monotonicMs() - failed.atMs >= RETRY_MS) {
      this.#write();
      return;
    }
    failed.refused++;
    this.#metrics.refusedRequests.add();
    throw failed.error;
  }

  #fail(cause: unknown, refused = 1): AuditUnavailableError {
    const reason = asError(cause).message;
    const error = new AuditUnavailableError(
      `the audit stream of this node cannot be written, so all requests are refused: ${reason}`,
      { cause },
    );
    this.#metrics.refusedRequests.add(refused);
    this.#unavailable.raise({ name: "", detail: reason });
    if (this.#failed === undefined) this.#logger.error("the audit stream cannot be written", { error: asError(cause) });
    this.#failed = { error, reason, atMs: this.#clock.monotonicMs(), refused: (this.#failed?.refused ?? 0) + refused };
    return error;
  }

  #writeRefusals(): void {
    const counted = this.#refusals.drain();
    if (counted.length === 0) return;
    for (const { subject, counts } of counted) {
      const members = [...counts].map(([code, count]) => `${quote(code)}:${count}`).join(",");
      const total = [...counts.values()].reduce((sum, count) => sum + count, 0);
      this.#streams.add(
        `{"time":"${this.#writer.time()}","type":"refused",${subject},"count":${total},"errors":{${members}}`,
        { owner: REFUSED_OWNER, isSurplus: this.#streams.isSurplus(REFUSED_OWNER) },
        "other",
      );
    }
    this.recorded().catch(() => undefined);
  }

  #subjectOf(request: AuditRequest, who: Parameters<AuditLog["request"]>[1]): string {
    const place = `"request":${countedRequestJson(request)}`;
    if (who === undefined) return place;
    const encoded = this.#authOf(who.caller, who.auth);
    encoded.counted ??= countedAuthJson(who.auth(), this.#options());
    return `"auth":${encoded.counted},${place}`;
  }

  #authOf(caller: object, make: () => AuditAuth): EncodedAuth {
    // Texts made while sealed have no HMACs.
    if (this.#salt.sealed !== this.#authsSealed) {
      this.#authsSealed = this.#salt.sealed;
      this.#auths = new WeakMap();
    }
    return this.#auths.getOrInsertComputed(caller, () => encodeAuth(make(), this.#options()));
  }

  #options(): { readonly salt: AuditSalt; readonly clearAccessors: boolean } {
    return { salt: this.#salt, clearAccessors: this.#clearAccessors };
  }
}

/** The content of a response without a body. */
const NOTHING: AuditResponse = {};
const DONE: Promise<void> = Promise.resolve();

function outcomeJson(outcome: AuditOutcome | undefined, salt: AuditSalt): string {
  if (outcome === undefined) return "";
  const { status, isCommitted, version, ended } = outcome;
  const details = (isCommitted ? ',"committed":true' : "") + (version === undefined ? "" : `,"kv_version":${version}`);
  return `,"status":"${status}"${details}${ended === undefined ? "" : endedJson(ended, salt)}`;
}

function errorJson(error: string | undefined): string {
  return error === undefined || error === "" ? "" : `,"error":${quote(error)}`;
}
