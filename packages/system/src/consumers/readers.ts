/** Tells the reads that belong to a report from those of readers: the clients that may keep a value without saying so. */
import { type FoundRequest, logTimeOf } from "@strongroom/audit";
import { type ConsumerName, type ConsumerReport, isSameVersion, type SecretVersion } from "@strongroom/logical";
import { consumerNamed, displayName, namesOfConsumer } from "./consumer-name.ts";
import { type Consumed, pathOf } from "./reports.ts";

/** A read in the audit trail, or a value that a consumer has passed on. Only the latter has `held`. */
type Read = Pick<
  FoundRequest,
  "time" | "log_time_ahead_ms" | "client" | "entity_id" | "role" | "token" | "batch" | "address" | "version" | "result"
> & {
  readonly held?: SecretVersion;
};

export interface Reader {
  readonly secret: Consumed;
  /** The path of the secret, as in commands. */
  readonly path: string;
  readonly current: SecretVersion | undefined;
  /** Its last read. */
  readonly read: Read;
  readonly consumer: ConsumerName | undefined;
  /** `unattributed`: it has read an old version, but may be a consumer that does not name its reads. */
  readonly state: "current" | "old" | "unattributed";
}

/** Audit records have the time of a node's clock, and rows the log time. */
export const CLOCK_SKEW_MS = 2000;
/** A write has its time before it commits, so a read this soon after that time may have returned the previous value. */
const COMMIT_MS = 100;

/** Finds the readers of one secret. It takes all reports first, and then the reads, the latest first. */
export class SecretReaders {
  readonly #of: Pick<Reader, "secret" | "path" | "current">;
  /** The reports by the `clientKey` of the reads that belong to them. */
  readonly #reports = new Map<string, ConsumerReport[]>();
  /** The entities, or else the tokens, of consumers that do not name their reads. */
  readonly #unnamed = new Set<string>();
  readonly #forgotten = new Map<string, ConsumerReport>();
  readonly #seen = new Set<string>();

  constructor(secret: Consumed, current: SecretVersion | undefined) {
    this.#of = { secret, path: pathOf(secret), current };
  }

  /** True if an operator has forgotten a reader since the last change. */
  get isReviewed(): boolean {
    return [...this.#forgotten.values()].some(({ held }) => isSameVersion(held, this.#of.current));
  }

  addReport(report: ConsumerReport): void {
    const { entityId, token, address } = report;
    if (report.forgetsUntilMs !== undefined) {
      this.#forgotten.set(report.host, report);
      return;
    }
    const sender = { entity_id: entityId, token, address };
    this.#index(clientKey(sender, report), report);
    if (report.namesReads) return;
    this.#unnamed.add(entityId || token);
    // A report that names no reads does not say whether its program has passed the value on.
    if (!report.stopped || report.forgotten) this.#index(clientKey(sender, undefined), report);
  }

  /** Returns undefined if the client has read again, if the read belongs to a report, or if it is forgotten. */
  ofRead(read: FoundRequest): Reader | undefined {
    const consumer = consumerNamed(read.consumer);
    const key = clientKey(read, consumer);
    // Jobs have neither a token nor an address.
    const own = read.address === "" ? `${key} ${read.client}` : key;
    if (this.#seen.has(own)) return undefined;
    this.#seen.add(own);
    if (this.#reports.get(key)?.some((report) => this.#accountsFor(report, read))) return undefined;
    return this.#readerOf(read, consumer);
  }

  /** Returns the reader that stands for the programs to which a consumer may have passed the value since `sinceMs`. */
  ofReport(report: ConsumerReport, sinceMs: number): Reader | undefined {
    const { passedOn, identity, entityId, token, address } = report;
    if (passedOn === undefined || passedOn.atMs < sinceMs) return undefined;
    const { held, atMs } = passedOn;
    const client = { client: identity, role: entityId && identity, entity_id: entityId, token, address };
    const time = new Date(atMs).toISOString();
    return this.#readerOf({ ...client, time, held, version: held.version ?? 0, result: "ok" }, report);
  }

  #index(key: string, report: ConsumerReport): void {
    this.#reports.getOrInsert(key, []).push(report);
  }

  /** False if the consumer's last read has given it a value about which its report says nothing. */
  #accountsFor({ stopped, reportedMs, held }: ConsumerReport, read: FoundRequest): boolean {
    const { current } = this.#of;
    // A later read may be that of a restart, whose first report may never arrive.
    if (stopped) return logTimeOf(read) <= reportedMs;
    if (!isSameVersion(held, current) || read.version === 0 || !isOldRead(read, current)) return true;
    // The secret was created again, which a report without a time cannot show.
    if (read.version === held.version) return held.timeMs !== undefined;
    // The consumers of one controller share their reads, so the current version may have come under another name.
    return read.consumer !== undefined && logTimeOf(read) < (current?.timeMs ?? 0);
  }

  #readerOf(read: Read, consumer: ConsumerName | undefined): Reader | undefined {
    const reader = { ...this.#of, read, consumer };
    if (!isOldRead(read, reader.current)) return { ...reader, state: "current" };
    const isForgotten = namesOfReader(reader).some((name) => {
      const { forgetsUntilMs = Number.NEGATIVE_INFINITY, held } = this.#forgotten.get(name) ?? {};
      return logTimeOf(read) <= forgetsUntilMs && isOldRead(read, held);
    });
    if (isForgotten) return undefined;
    const mayBeConsumer =
      consumer === undefined &&
      this.#unnamed.has(read.entity_id || read.token) &&
      !this.#reports.has(clientKey(read, undefined));
    return { ...reader, state: mayBeConsumer ? "unattributed" : "old" };
  }
}

/** The names by which an operator can forget a reader. */
export function namesOfReader({ read, consumer }: Pick<Reader, "read" | "consumer">): readonly string[] {
  return [read.token || read.client, read.role, ...(consumer === undefined ? [] : namesOfConsumer(consumer))];
}

/** Equal for the readers that are counted as one: a job that logs in each minute would otherwise fill every list. */
export function groupOf({ path, read, consumer, state }: Reader): string {
  const name = consumer && displayName(consumer);
  return JSON.stringify([path, read.client, read.entity_id || read.token, read.address, name, state]);
}

export function countReaders(readers: readonly Reader[]): Readonly<Record<Reader["state"], number>> {
  const counts = { current: 0, old: 0, unattributed: 0 };
  for (const state of new Map(readers.map((reader) => [groupOf(reader), reader.state])).values()) counts[state]++;
  return counts;
}

/** A consumer is the same client with each token of its entity. The other tokens of one entity may be those of different programs. */
function clientKey(sender: Pick<Read, "entity_id" | "token" | "address">, name: ConsumerName | undefined): string {
  if (name === undefined) return `${sender.token} ${sender.address}`;
  return `${sender.entity_id}\n${name.host}\n${name.instance}\n${name.process ?? ""}`;
}

/** A record without a version is judged by its time. */
function isOldRead(read: Read, current: SecretVersion | undefined): boolean {
  const { version, address, result, held } = read;
  if (held !== undefined) return !isSameVersion(held, current);
  if (current === undefined || result === "unknown") return true;
  const sinceWriteMs = logTimeOf(read) - (current.timeMs ?? Number.POSITIVE_INFINITY);
  // A secret that was deleted and created again has other values under the same numbers.
  if (version > 0) return version !== current.version || sinceWriteMs < -CLOCK_SKEW_MS;
  // A job, which has no address, reads only after the commit that has woken it.
  return sinceWriteMs < (address === "" ? 0 : COMMIT_MS);
}
