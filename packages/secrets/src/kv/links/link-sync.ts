/**
 * One run of a link: the queue of a push, and a full sync if one is due. The full sync stores its position after each batch,
 * so throttling or a new leader repeats little. Every step compares before it writes, so a repetition adds no version.
 */

import { flatMapPaced, type LogicalStorage, type NamedRows } from "@strongroom/logical";
import { linkSecrets } from "./link-metrics.ts";
import {
  failureOf,
  type LinkState,
  type Outcome,
  type Progress,
  QUEUE,
  type Report,
  SECRETS,
  STATES,
} from "./link-rows.ts";
import {
  DeniedError,
  type Direction,
  type LinkRun,
  type Listing,
  type Pair,
  SecretConflict,
  SecretProblem,
} from "./link-run.ts";
import { Mirror } from "./mirror.ts";
import { Push } from "./push.ts";
import { heapBytesOf, VaultError } from "./vaults/cloud-vault.ts";

const BATCH = 64;
const CALLS_AT_ONCE = 4;
const ROWS_PER_READ = 512;
/** The limit for the problems in a report, and for the denials that one sync records. */
const MOST_LISTED = 50;
const MAX_SHOWN_LENGTH = 256;
/** A failed secret is tried again after this time at the latest. */
const RETRY_MS = 60_000;
/** A longer sync goes on in the job's next run. */
const RUN_MS = 10 * 60_000;

const EMPTY: Report = { counts: { written: 0, deleted: 0, unchanged: 0, denied: 0, failed: 0 }, problems: [] };

export class LinkSync {
  readonly #run: LinkRun;
  readonly #direction: Direction;
  readonly #untilMs: number;
  #hasQueueFailed = false;

  constructor(run: LinkRun) {
    this.#run = run;
    this.#direction = run.link.direction === "push" ? new Push(run) : new Mirror(run);
    this.#untilMs = run.work.nowMs() + RUN_MS;
  }

  /** Returns the link's state afterwards. Throws if the run cannot go on; the job then stays due. */
  async run(): Promise<LinkState> {
    const { work } = this.#run;
    const { progress } = await this.#change((state) => ({
      isWoken: false,
      progress: progressFor(state, work.nowMs()),
    }));
    let hasMore = await this.#drainQueue();
    if (progress !== undefined) hasMore = (await this.#syncAll(progress)) || hasMore;
    return this.#change((state) => {
      const isDue = hasMore || state.isWoken || state.progress !== undefined || state.requested > state.answered;
      return { error: undefined, dueMs: isDue ? 0 : state.nextFullMs };
    });
  }

  /** Returns true if secrets remain in the queue. */
  async #syncAll(start: Progress): Promise<boolean> {
    const { work, link, vault } = this.#run;
    const listed = await vault.list(link.prefix, this.#run.session());
    const stamps = new Map(listed.map(({ name, stamp }) => [this.#run.digestOf(name), stamp]));
    const listing: Listing = {
      isEmpty: listed.length === 0,
      isThorough: start.isThorough,
      stampOf: (name) => stamps.get(this.#run.digestOf(name)),
    };
    // A secret that the source no longer lists is only a candidate for deletion: its own sync asks for it by name.
    const candidates: Pair[] = [];
    for await (const [, { key, remoteName, written }] of link.deletes ? this.#rowsOf(SECRETS) : []) {
      if (written === undefined || !key.startsWith(link.folder)) continue;
      work.memory.draw(heapBytesOf(key, remoteName));
      candidates.push({ key, remoteName });
    }
    const found = await this.#direction.pairs(listed);
    for (const { key, remoteName } of found) work.memory.draw(heapBytesOf(key, remoteName));
    const byKey = new Map([...candidates, ...found].map((pair) => [pair.key, pair]));
    const pairs = [...byKey.values()]
      .filter(({ key }) => start.after === undefined || key > start.after)
      .sort((a, b) => (a.key < b.key ? -1 : 1));
    let [progress, hasMore] = [start, false];
    for (let at = 0; at < pairs.length; at += BATCH) {
      const batch = pairs.slice(at, at + BATCH);
      const done = { ...progress, ...(await this.#syncBatch(batch, listing, progress)), after: batch.at(-1)?.key };
      // Moving the job shows that it is not late.
      const { requested } = await this.#change(() => ({ progress: done, dueMs: Math.floor(work.nowMs()) }));
      if (requested !== start.request || work.nowMs() > this.#untilMs) return true;
      progress = done;
      hasMore = await this.#drainQueue();
    }
    await this.#finish(progress);
    return hasMore;
  }

  async #finish({ counts, problems, conflicts, request }: Progress): Promise<void> {
    const { work, link } = this.#run;
    await this.#change((state) => {
      const nowMs = Math.floor(work.nowMs());
      const report = { counts, problems, ...(conflicts && { conflicts }) };
      const hasFailed = failureOf({ ...state, report, error: undefined }) !== undefined;
      const intervalMs = link.intervalSeconds * 1000;
      // A queued secret that has failed meanwhile keeps its early retry.
      const retries = hasFailed || this.#hasQueueFailed;
      const nextFullMs = nowMs + (retries ? Math.min(intervalMs, RETRY_MS) : intervalMs);
      const ended = { report, nextFullMs, syncedMs: nowMs, answered: request, progress: undefined, error: undefined };
      return hasFailed ? ended : { ...ended, succeededMs: nowMs };
    });
  }

  /** Returns true if secrets may remain in the queue. */
  async #drainQueue(): Promise<boolean> {
    const { work, link } = this.#run;
    const push = this.#direction;
    if (!(push instanceof Push)) return false;
    const queued = await Array.fromAsync(this.#rowsOf(QUEUE, ROWS_PER_READ));
    for (let at = 0; at < queued.length; at += BATCH) {
      const batch = queued.slice(at, at + BATCH);
      const { counts, problems, conflicts } = await this.#syncBatch(
        // A name from before the link's folder moved may be that of another secret by now.
        batch.flatMap(([, { key }]) => (key.startsWith(link.folder) ? push.pairOf(key) : [])),
        undefined,
        EMPTY,
      );
      this.#hasQueueFailed ||= counts.failed > 0;
      await this.#change(({ report = EMPTY, nextFullMs }, storage) => {
        for (const [row, { changes }] of batch)
          if (QUEUE.read(storage, row)?.changes === changes) QUEUE.delete(storage, row);
        const synced = new Set(batch.map(([, { key }]) => shownName(key, link.folder)));
        const others = report.problems.filter(({ name }) => !synced.has(name));
        const failed = report.counts.failed - (report.problems.length - others.length) + counts.failed;
        if (failed === 0 && report.counts.failed === 0) return {};
        return {
          report: {
            counts: { ...report.counts, failed },
            problems: [...others, ...problems].slice(0, MOST_LISTED),
            // The full sync that follows counts them exactly.
            conflicts: Math.min(failed, Math.max(report.conflicts ?? 0, conflicts ?? 0)),
          },
          nextFullMs: Math.min(nextFullMs, Math.floor(work.nowMs()) + RETRY_MS),
        };
      });
    }
    return queued.length === ROWS_PER_READ;
  }

  /** Adds the outcomes of the secrets to `before`. Secrets with one name in the vault take turns. */
  async #syncBatch(pairs: readonly Pair[], listing: Listing | undefined, before: Report): Promise<Report> {
    const run = this.#run;
    const [counts, problems] = [{ ...before.counts }, [...before.problems]];
    let { conflicts = 0 } = before;
    const outcomeOf = async (pair: Pair): Promise<Outcome> => {
      try {
        return await this.#direction.sync(pair, listing);
      } catch (error) {
        if (error instanceof DeniedError)
          return counts.denied < MOST_LISTED ? this.#recordDenial(pair, error) : "denied";
        if (!(error instanceof SecretProblem || error instanceof VaultError)) throw error;
        if (error instanceof SecretConflict) conflicts++;
        problems.push({ name: shownName(pair.key, run.link.folder), reason: error.message });
        return "failed";
      }
    };
    const groups = Map.groupBy(pairs, ({ remoteName }) => run.digestOf(remoteName)).values();
    const failures: unknown[] = [];
    const worker = async (): Promise<void> => {
      for (const group of groups) {
        for (const pair of group) {
          if (failures.length > 0) return;
          const outcome = await outcomeOf(pair);
          counts[outcome]++;
          linkSecrets(run.work.metrics, run.link, outcome).add();
        }
      }
    };
    await Promise.all(Array.from({ length: CALLS_AT_ONCE }, () => worker().catch((error) => failures.push(error))));
    if (failures.length > 0) throw failures[0];
    return { counts, problems: problems.slice(0, MOST_LISTED), conflicts };
  }

  #recordDenial(pair: Pair, denial: DeniedError): Promise<Outcome> {
    return this.#run
      .audited<Outcome>(pair, denial.capability, "check", () => Promise.reject(denial))
      .catch((error: unknown) => (error === denial ? "denied" : Promise.reject(error)));
  }

  /** Reads the link's rows in several transactions, so that few are in memory at a time. */
  async *#rowsOf<T extends object>(rows: NamedRows<T>, limit?: number): AsyncGenerator<readonly [string, T]> {
    const { work, link } = this.#run;
    const names = await work.read((storage) =>
      storage.list(rows.path(`${link.id}/`), limit === undefined ? {} : { limit }),
    );
    for (let at = 0; at < names.length; at += ROWS_PER_READ) {
      const part = names.slice(at, at + ROWS_PER_READ).map((name) => `${link.id}/${name}`);
      const read = await work.read((storage) =>
        flatMapPaced(storage.pacer, part, (name) => [[name, rows.read(storage, name)] as const]),
      );
      for (const [name, row] of read) if (row !== undefined) yield [name, row];
    }
  }

  #change(change: (state: LinkState, storage: LogicalStorage) => Partial<LinkState>): Promise<LinkState> {
    const { name } = this.#run;
    return this.#run.write((storage) => {
      const before = STATES.require(storage, name);
      const after = { ...before, ...change(before, storage) };
      STATES.write(storage, name, after);
      return after;
    });
  }
}

/** The full sync to work on, if any. A new request starts over. */
function progressFor({ progress, requested, answered, nextFullMs }: LinkState, nowMs: number): Progress | undefined {
  if (requested > (progress?.request ?? answered)) return { ...EMPTY, request: requested, isThorough: true };
  return progress ?? (nextFullMs <= nowMs ? { ...EMPTY, request: requested, isThorough: false } : undefined);
}

function shownName(key: string, folder: string): string {
  return key.slice(folder.length, folder.length + MAX_SHOWN_LENGTH);
}
