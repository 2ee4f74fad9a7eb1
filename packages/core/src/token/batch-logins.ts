/**
 * Records which batch tokens may still be valid, for reviews of access. Tokens that differ only in their times, metadata,
 * secret ID and display name share a record. It expires somewhat later than they do, so most logins write nothing.
 */
import { hash } from "node:crypto";
import { expiringRows, type TokenCreators } from "@strongroom/logical";
import { NO_BYTES } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { namespaceOf } from "../common/namespace.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import { readJson, writeJson } from "../identity/identity-rows.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import { readVersionHistory } from "../node/version-history.ts";
import type { Authenticator } from "./authenticator.ts";
import { type Cutoffs, type CutoffsParts, longestTokenTtlMs } from "./cutoffs.ts";
import { decodeTokenEntry, encodeTokenEntry, type TokenEntry } from "./token-entry.ts";

const DIRECTORY = "batch-login/";
const SINCE_PATH = "core/batch-logins-since";
const ID_CHARACTERS = 22;
/** A record outlives its tokens by this share of their lifetime, and at least by `MIN_SLACK_MS`. */
const SLACK_SHARE = 1 / 8;
const MIN_SLACK_MS = 300_000;
/** The entries of the version history whose programs kept no records. */
const UNRECORDING = /^0\.[0-3]\./;
const UNSHARED = {
  meta: {},
  displayName: "",
  creationTimeMs: 0,
  issuedAt: 0,
  issueTimeMs: 0,
  ttlSeconds: 0,
  expireTimeMs: 0,
};

interface BatchLoginsParts extends Pick<CutoffsParts, "rows" | "mounts" | "namespaces" | "barrier"> {
  readonly cutoffs: Cutoffs;
  readonly authenticator: Authenticator;
}

interface Search {
  readonly nowMs: number;
  readonly selects: (entry: TokenEntry) => boolean;
  readonly finder: "find" | "findUnrevoked";
}

/** As a background task, it notes the time from which on an upgraded cluster keeps records. A late note only warns longer. */
export class BatchLogins implements BackgroundTask {
  readonly name = "batch-logins";
  readonly everyMs = 600_000;
  readonly #parts: BatchLoginsParts;

  constructor(parts: BatchLoginsParts) {
    this.#parts = parts;
  }

  /** Returns the new batch token with a reference to its record, which is written if it does not cover the token. */
  record(tx: Transaction, token: TokenEntry): TokenEntry {
    const origin = token.origin && { ...token.origin, credential: undefined };
    const shared = encodeTokenEntry({ ...token, ...UNSHARED, origin });
    const id = hash("sha256", shared, "base64url").slice(0, ID_CHARACTERS);
    const recorded = { ...token, record: { id, seenMs: this.#parts.cutoffs.latestMs(tx, token) } };
    const view = this.#parts.rows.view(tx);
    const known = view.decoded(DIRECTORY + id, decodeTokenEntry);
    if (known?.record?.seenMs === recorded.record.seenMs && known.expireTimeMs >= token.expireTimeMs) return recorded;
    const slackMs = Math.ceil(Math.max(MIN_SLACK_MS, token.ttlSeconds * 1000 * SLACK_SHARE));
    const expireTimeMs = Math.max(known?.expireTimeMs ?? 0, token.expireTimeMs + slackMs);
    view.put(DIRECTORY + id, encodeTokenEntry({ ...recorded, origin, meta: {}, expireTimeMs }));
    return recorded;
  }

  /** Gives a record of the transaction's namespace another owner of its tokens' secret IDs, if it still exists. */
  adopt(tx: Transaction, id: string, credentialOwner: TokenCreators): void {
    const view = this.#parts.rows.view(tx);
    const known = view.decoded(DIRECTORY + id, decodeTokenEntry);
    if (known) view.put(DIRECTORY + id, encodeTokenEntry({ ...known, origin: { ...known.origin, credentialOwner } }));
  }

  /**
   * Yields an entry for each record of the transaction's namespace whose tokens may be valid, unless their entity is
   * disabled or deleted, which the caller checks. Its expiry is an upper bound, and it has no metadata.
   */
  live(tx: Transaction, nowMs: number, selects = (_entry: TokenEntry): boolean => true): AsyncGenerator<TokenEntry> {
    return this.#found(tx, { nowMs, selects, finder: "find" });
  }

  /** Works like `live`, but includes the records whose logins have ended, since their tokens' leases may last. */
  unrevoked(tx: Transaction, nowMs: number): AsyncGenerator<TokenEntry> {
    return this.#found(tx, { nowMs, selects: () => true, finder: "findUnrevoked" });
  }

  #found(tx: Transaction, search: Search): AsyncGenerator<TokenEntry> {
    // The body of a generator would choose the namespace only at its first step.
    const records = this.#parts.rows.pages(tx, { folder: DIRECTORY, decode: (bytes) => decodeTokenEntry(bytes) });
    return this.#foundAmong(tx, records, search);
  }

  async *#foundAmong(
    tx: Transaction,
    records: AsyncIterable<readonly TokenEntry[]>,
    { nowMs, selects, finder }: Search,
  ): AsyncGenerator<TokenEntry> {
    for await (const page of records) {
      for (const batch of page.filter(selects)) {
        // A batch token is not found by its hash.
        if (this.#parts.authenticator[finder](tx, { hash: NO_BYTES, batch }, "read", nowMs)) yield batch;
        await tx.pacer.step();
      }
    }
  }

  /** The time until which the namespace may have batch tokens from before the records began; 0 if it cannot. */
  unrecordedUntilMs(tx: Transaction, nowMs: number): number {
    if (!this.#wasUpgraded(tx)) return 0;
    if (this.#parts.namespaces.isSinceVersion9(tx, namespaceOf(tx))) return 0;
    const sinceMs = this.#sinceMs(tx) ?? Math.floor(nowMs);
    const untilMs = sinceMs + longestTokenTtlMs(this.#parts.mounts.table(tx, "read"));
    return untilMs > nowMs ? untilMs : 0;
  }

  async run(store: LeaderStore): Promise<void> {
    const isDue = (tx: Transaction): boolean => this.#wasUpgraded(tx) && this.#sinceMs(tx) === undefined;
    if (!(await store.readLocally(isDue))) return;
    await store.write((tx) => {
      const since = { sinceMs: Math.floor(store.nowMs()) };
      if (isDue(tx)) writeJson(this.#parts.barrier.view(tx, SYSTEM_SCOPE), SINCE_PATH, since);
    });
  }

  #wasUpgraded(tx: Transaction): boolean {
    return readVersionHistory(tx, this.#parts.barrier).some(({ version }) => UNRECORDING.test(version));
  }

  #sinceMs(tx: Transaction): number | undefined {
    return readJson<{ readonly sinceMs: number }>(this.#parts.barrier.view(tx, SYSTEM_SCOPE), SINCE_PATH)?.sinceMs;
  }
}

export const BATCH_LOGIN_JOBS: CoreJobKind = expiringRows(DIRECTORY, (_id, row) => decodeTokenEntry(row).expireTimeMs);
