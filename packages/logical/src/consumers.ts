/**
 * The reports of consumers: which version of a secret each of them has delivered. They are rows of the secret's mount, so
 * they move and end with it, and its engine can read them. `docs/formats/consumers.md` describes the rows.
 */

import { createHash } from "node:crypto";
import type { SecretVersion } from "./change.ts";
import type { EngineTransactions } from "./effect.ts";
import { refused } from "./errors.ts";
import type { JobKind } from "./job.ts";
import { flatMapPaced } from "./paced.ts";
import { JsonRow } from "./rows/json-row.ts";
import { NamedRows } from "./rows/named-rows.ts";
import type { LogicalStorage, RowReader } from "./storage.ts";

export interface ConsumerName {
  readonly host: string;
  readonly instance: string;
  /** Tells apart the processes with one name. The first has none. */
  readonly process?: string;
}

export interface ConsumerReport extends ConsumerName {
  /** The name of the identity, for display. */
  readonly identity: string;
  readonly held: SecretVersion;
  /** The consumer keeps a value of `held` that the secret has lost. */
  readonly kept?: true;
  /** In the report about a folder: the secrets that a filter hides from the consumer's list. */
  readonly unlisted?: readonly string[];
  readonly reportedMs: number;
  /** The consumer has said that it no longer uses the secret. */
  readonly stopped?: true;
  /** The token's name in the audit trail, and the address that the report came from. */
  readonly token: string;
  readonly address: string;
  readonly entityId: string;
  /** The consumer sends its name with each read, so other reads of its token are those of another program. */
  readonly namesReads?: true;
  /** It was an operator who stopped the report. */
  readonly forgotten?: true;
  /** What the consumer had when it last ended and may have left the value with another program. */
  readonly passedOn?: { readonly held: SecretVersion; readonly atMs: number };
  /**
   * Set in the stopped report that an operator makes for a reader, whose name is in `host`. Its reads up to this time do not
   * count, except those of the version `held`.
   */
  readonly forgetsUntilMs?: number;
}

/** `silent`: the report has expired. The consumer may be gone, or may still use the value. */
export type ReportState = "live" | "silent" | "stopped";

/** Names the consumer that makes a request: its host, instance and process, each percent-encoded, with slashes between them. */
export const CONSUMER_HEADER = "strongroom-consumer";
/** 10,000 consumers then write less than 17 times a second. */
export const REPORT_REFRESH_MS = 600_000;
export const REPORTS_FOLDER = "consumers/";

const HOUR_MS = 3_600_000;
const SILENT_AFTER_MS = 3 * REPORT_REFRESH_MS;
const KEPT_MS = 24 * HOUR_MS;
const SWEEP_MS = 6 * HOUR_MS;
const ROWS_PER_TRANSACTION = 256;
/** An identity's reports are counted in 256 rows, so that consumers that start together rarely conflict. */
const REPORTS_OF_A_COUNTER_MAX = 256;

export const REPORT_ROW: JsonRow<ConsumerReport> = new JsonRow("a consumer's report", {
  format: 3,
  older: { 1: (stored) => stored as ConsumerReport, 2: (stored) => stored as ConsumerReport },
});
const COUNTERS = new NamedRows<{ readonly count: number }>({ folder: "consumer-counts/", noun: "count", format: 1 });
/** One row for each secret that has reports. No report is more than an hour newer than its `touchedMs`. */
const CONSUMED = new NamedRows<{ readonly touchedMs: number; readonly sweptMs: number }>({
  folder: "consumed/",
  noun: "consumed secret",
  format: 1,
});

/** The folders of all rows about reports. */
export const REPORT_FOLDERS: readonly string[] = [REPORTS_FOLDER, CONSUMED.folder, COUNTERS.folder];

/** False if no report about the secret is live. It reads one row, which guards against a first report. */
export function mayHaveLiveReports(storage: RowReader, name: string, nowMs: number): boolean {
  const consumed = CONSUMED.read(storage, name);
  return consumed !== undefined && nowMs < consumed.touchedMs + HOUR_MS + SILENT_AFTER_MS;
}

/** Returns the value of `CONSUMER_HEADER`. A malformed one fails no read, which then counts as that of no consumer. */
export function consumerHeaderIn(values: readonly string[] | undefined): string | undefined {
  const value = values?.length === 1 ? values[0] : undefined;
  return value !== undefined && /^[!-~]{3,1024}$/.test(value) ? value : undefined;
}

/** Returns 22 characters that are safe in a path. */
export function shortHash(parts: readonly string[]): string {
  return createHash("sha256").update(JSON.stringify(parts)).digest("base64url").slice(0, 22);
}

/** Returns undefined for a report that only awaits its deletion. Silence proves nothing, so only a stopped one ends. */
export function stateOfReport({ reportedMs, stopped }: ConsumerReport, nowMs: number): ReportState | undefined {
  if (stopped) return reportedMs + KEPT_MS <= nowMs ? undefined : "stopped";
  return reportedMs + SILENT_AFTER_MS <= nowMs ? "silent" : "live";
}

export function isSameVersion(held: SecretVersion, current: SecretVersion | undefined): boolean {
  if (current === undefined) return false;
  if (current.digest !== undefined) return held.digest === current.digest && held.username === current.username;
  // A secret that was deleted and created again has other values under the same numbers.
  return held.version === current.version && (held.timeMs === undefined || held.timeMs === current.timeMs);
}

/** The place of one consumer's report about one secret. */
export class ReportPlace {
  readonly name: string;
  readonly #leaf: string;

  private constructor(name: string, leaf: string) {
    this.name = name;
    this.#leaf = leaf;
  }

  /** `identity` is a `shortHash`. It is a part of the place, so a client reaches only the rows of its own identity. */
  static of(name: string, identity: string, { host, instance, process }: ConsumerName): ReportPlace {
    const consumer = process === undefined ? [host, instance] : [host, instance, process];
    return new ReportPlace(name, `${identity}.${shortHash(consumer)}`);
  }

  /** `path` is that of a row in `REPORTS_FOLDER`. */
  static at(path: string): ReportPlace {
    const slash = path.lastIndexOf("/");
    return new ReportPlace(path.slice(REPORTS_FOLDER.length, slash), path.slice(slash + 1));
  }

  get identity(): string {
    return this.#leaf.slice(0, this.#leaf.indexOf("."));
  }

  read(storage: RowReader): ConsumerReport | undefined {
    return REPORT_ROW.read(storage, this.#path);
  }

  /** Throws `LogicalError`, and writes nothing, if the identity has too many reports in the mount. */
  write(storage: LogicalStorage, report: ConsumerReport): void {
    if (storage.get(this.#path) === undefined) this.#count(storage, 1);
    REPORT_ROW.write(storage, this.#path, report);
    const { reportedMs } = report;
    const consumed = CONSUMED.read(storage, this.name);
    if (consumed !== undefined && reportedMs <= consumed.touchedMs + HOUR_MS) return;
    CONSUMED.write(storage, this.name, { touchedMs: reportedMs, sweptMs: consumed?.sweptMs ?? reportedMs });
  }

  delete(storage: LogicalStorage): void {
    if (storage.get(this.#path) === undefined) return;
    storage.delete(this.#path);
    this.#count(storage, -1);
  }

  get #path(): string {
    return `${REPORTS_FOLDER}${this.name}/${this.#leaf}`;
  }

  #count(storage: LogicalStorage, change: 1 | -1): void {
    const shard = createHash("sha256").update(this.#path).digest("hex").slice(0, 2);
    const counter = `${this.identity}/${shard}`;
    const count = (COUNTERS.read(storage, counter)?.count ?? 0) + change;
    if (count > REPORTS_OF_A_COUNTER_MAX) throw refused("this identity has too many reports in the mount");
    if (count > 0) COUNTERS.write(storage, counter, { count });
    else COUNTERS.delete(storage, counter);
  }
}

/** Returns the reports about one secret, which it reads in several transactions. */
export async function reportsAbout(
  work: Pick<EngineTransactions, "read">,
  name: string,
): Promise<readonly (readonly [ReportPlace, ConsumerReport])[]> {
  const folder = `${REPORTS_FOLDER}${name}/`;
  const leaves = (await work.read((storage) => storage.list(folder))).filter((leaf) => !leaf.endsWith("/"));
  const found: (readonly [ReportPlace, ConsumerReport])[] = [];
  for (let start = 0; start < leaves.length; start += ROWS_PER_TRANSACTION) {
    const places = leaves.slice(start, start + ROWS_PER_TRANSACTION).map((leaf) => ReportPlace.at(folder + leaf));
    const reports = await work.read((storage) =>
      flatMapPaced(storage.pacer, places, (place) => [[place, place.read(storage)] as const]),
    );
    for (const [place, report] of reports) if (report !== undefined) found.push([place, report]);
  }
  return found;
}

/** Deletes the stopped reports of a secret. One job serves all of them, so a refresh writes a single row. */
export const REPORTS_JOB: JobKind = {
  rows: CONSUMED.folder,
  plan(storage, name) {
    const consumed = CONSUMED.read(storage, name);
    return consumed && { dueMs: consumed.sweptMs + SWEEP_MS, lane: REPORTS_FOLDER };
  },
  isLocal: true,
  async run(work, name) {
    const nowMs = work.nowMs();
    const isOld = (report: ConsumerReport | undefined): boolean =>
      report !== undefined && stateOfReport(report, nowMs) === undefined;
    const reports = await reportsAbout(work, name);
    const old = reports.filter(([, report]) => isOld(report));
    const isEmpty = old.length === reports.length;
    while (old.length > 0) {
      const some = old.splice(0, ROWS_PER_TRANSACTION);
      await work.write((storage) => {
        for (const [place] of some) if (isOld(place.read(storage))) place.delete(storage);
      });
    }
    await work.write((storage) => {
      const consumed = CONSUMED.read(storage, name);
      if (consumed === undefined || (isEmpty && consumed.touchedMs + HOUR_MS + KEPT_MS <= nowMs))
        CONSUMED.delete(storage, name);
      else CONSUMED.write(storage, name, { ...consumed, sweptMs: Math.floor(nowMs) });
    });
  },
};
