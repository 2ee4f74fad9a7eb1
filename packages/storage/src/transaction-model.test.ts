/**
 * Random transactions race for a few rows from several nodes, while commits fail. Each appends its number to the feed, and a
 * serial replay in that order must give the same results. `MODEL_MINUTES` tries new seeds for that much CPU time.
 */
import { randomInt } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import { equalBytes } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import { raiseClusterVersion, SUPPORTED_VERSION } from "./cluster-version-row.ts";
import { DiskFullError } from "./errors.ts";
import { EPOCH_KEY, KEY_KIND } from "./keys.ts";
import { runTransaction } from "./run-transaction.ts";
import { DistantStore } from "./testing/distant-store.ts";
import { guardEpoch } from "./testing/guard-epoch.ts";
import { MemoryStore } from "./testing/memory-store.ts";
import type { Transaction } from "./transaction.ts";

/** Rows 0 to 2 are counters. Only the epoch guards `SETTING`, nothing guards `CLOCK`, and the disk has no room for `BULK`. */
const [SETTING, CLOCK, BULK] = [3, 4, 5];
const KINDS = ["refuse", "skip", "delete", "discard", "raise", "tick", "bulk", "feed", "term"] as const;
const FAILURES = ["not-committed", "unknown-lost", "unknown-applied", "unavailable"] as const;
const REFUSAL = Object.assign(new Error("refused"), { fromState: true });
const keyOf = (row: number) => Uint8Array.of(KEY_KIND.barrier, row);
const numberIn = (row?: { value: Uint8Array }) => row?.value[0] ?? 0;

interface Plan {
  id: number;
  kind: (typeof KINDS)[number] | "add";
  rows: number[];
}

/** What a transaction does, in the product and in the replay. The value 0 deletes a row. */
function effectOf({ kind, rows }: Plan, get: (row: number) => number, setting: number) {
  const seen = rows.map(get);
  const writes = new Map(rows.map((row) => [row, kind === "delete" ? 0 : get(row) + 1]));
  if (kind === "raise") writes.set(SETTING, setting + 1);
  if (kind === "tick") writes.set(CLOCK, get(CLOCK) + 1);
  if (kind === "bulk") writes.set(BULK, 1);
  const declines = (kind === "refuse" || kind === "skip") && (seen[0] ?? 0) % 2 === 1;
  return { answer: `${seen.join()} ${setting}`, writes: declines ? undefined : writes };
}

function write(tx: Transaction, { id, kind }: Plan, writes: Map<number, number>) {
  if (kind === "discard") {
    tx.put(keyOf(0), 0, Uint8Array.of(200));
    tx.discardWrites();
  }
  for (const [row, value] of writes) {
    if (value === 0) tx.delete(keyOf(row));
    else tx.put(keyOf(row), 0, Uint8Array.of(value));
  }
  if (kind === "raise") tx.put(EPOCH_KEY, 0, Uint8Array.of());
  if (kind === "term") tx.guardRaftTerm(1);
  tx.append(0, Uint8Array.of(id));
  for (let i = 0; kind === "feed" && i < 130; i++) tx.append(0, Uint8Array.of());
}

async function race(random: SeededRandom) {
  const time = new VirtualTime();
  const sleep = (ms: number) => new Promise<void>((resolve) => time.after(ms, resolve));
  const leader = new MemoryStore({ clock: time, timers: time });
  await runTransaction(leader, (tx) => raiseClusterVersion(tx, SUPPORTED_VERSION), { mode: "write", deadlineMs: 1 });
  /** The committed setting at each index, as a cache would have it. */
  const settings = [0, 0];
  leader.onInvalidation(({ index }) => {
    const state = leader.localSnapshot();
    while (settings.length < index) settings.push(settings.at(-1) ?? 0);
    settings[index] = numberIn(state.get(keyOf(SETTING)));
    state.release();
  });
  const [commit, faultPercent] = [leader.commit.bind(leader), random.below(3) * 10];
  leader.commit = async (draft, wait) => {
    if (draft.mutations.some(({ key }) => equalBytes(key, keyOf(BULK)))) throw new DiskFullError("full");
    if (random.chance(faultPercent)) leader.failCommits(FAILURES[random.below(4)] ?? "unavailable");
    return commit(draft, wait);
  };
  time.after(random.below(300), () => leader.setLeadership({ leader: false, raftTerm: 2 }));
  const nodes = Array.from({ length: 1 + random.below(3) }, () => new DistantStore(leader, 1 + random.below(20)));
  const kinds = KINDS.filter(() => random.chance(50));
  const limitMs = random.chance(50) ? 10_000 : 50 + random.below(300);

  const client = async (id: number) => {
    const kind = kinds[random.below(2 * kinds.length)] ?? "add";
    const plan: Plan = { id, kind, rows: [[0, 1], [2, 0], [1], [2, 1]][random.below(10)] ?? [0] };
    await sleep(random.below(150));
    const [from, fresh, abort] = [settings.length - 1, random.chance(30), new AbortController()];
    if (random.chance(15)) time.after(random.below(150), () => abort.abort(new Error("aborted")));
    const last = { answer: "", clock: 0, isRunning: false };
    const body = async (tx: Transaction) => {
      expect.soft(last.isRunning).toBe(false);
      last.isRunning = true;
      if (tx.earlier && random.chance(5)) await sleep(random.below(1000));
      if (random.chance(20)) await sleep(random.below(10));
      guardEpoch(tx);
      const { answer, writes } = effectOf(plan, (row) => numberIn(tx.get(keyOf(row))), settings[tx.appliedIndex] ?? -1);
      Object.assign(last, { answer, clock: numberIn(tx.peek(keyOf(CLOCK))), isRunning: false });
      if (writes !== undefined) write(tx, plan, writes);
      else if (kind === "refuse") throw REFUSAL;
      return answer;
    };
    const deadlineMs = time.monotonicMs() + (random.chance(10) ? random.below(100) : limitMs);
    const options = {
      mode: "write",
      fresh,
      deadlineMs,
      signal: abort.signal,
      sharesCommit: random.chance(90),
    } as const;
    const end = await runTransaction(nodes[id % nodes.length] ?? leader, body, options).then(
      ({ result, revision }) => ({ answer: result, revision, end: revision ? "committed" : "refused" }),
      (error) => ({ revision: undefined, end: String(error.code ?? error.message) }),
    );
    return { ...plan, ...last, ...end, fresh, from, to: settings.length - 1, isAborted: abort.signal.aborted };
  };

  let open = 2 + random.below(40);
  const clients = Array.from({ length: open }, (_, id) => client(id).finally(() => open--));
  do await nextTurn();
  while (time.step(Number.POSITIVE_INFINITY));
  expect({ open, snapshots: leader.openSnapshots }).toEqual({ open: 0, snapshots: nodes.length });
  return { requests: await Promise.all(clients), rows: await leader.rows() };
}

/** Returns the number of transactions that followed another in its command. */
async function check(seed: number): Promise<number> {
  const { requests, rows } = await race(new SeededRandom(seed));
  const feed = rows.filter(({ key, row }) => key[0] === KEY_KIND.feed && row.value.length > 0).map(({ row }) => row);
  const on = (plan: Plan, state: number[]) => effectOf(plan, (row) => state[row] ?? 0, state[SETTING] ?? 0);
  const state = [0, 0, 0, 0, 0, 0];
  const states = [[...state]];
  for (const request of feed.flatMap((row) => requests[numberIn(row)] ?? [])) {
    const { answer, writes } = on(request, state);
    expect(request.answer).toBe(answer);
    for (const [row, value] of writes ?? []) state[row] = value;
    states.push([...state]);
  }
  expect(state.map((_, at) => numberIn(rows.find(({ key }) => equalBytes(key, keyOf(at)))?.row))).toEqual(state);

  const countAt = (index: number) => feed.filter(({ revision }) => revision.index <= index).length;
  for (const request of requests) {
    const { id, kind, end, revision } = request;
    const own = [request.isAborted && "aborted", kind === "bulk" && "disk_full", kind === "term" && "leadership_lost"];
    expect(["committed", "refused", "outcome_unknown", "not_committed", "unavailable", ...own]).toContain(end);
    expect(request.isRunning).toBe(false);
    const written = feed.filter((row) => numberIn(row) === id).map((row) => row.revision);
    expect(written).toEqual(end === "outcome_unknown" ? written.slice(0, 1) : [revision].filter(Boolean));
    const meanwhile = states.slice(countAt(request.from), countAt(request.to) + 1);
    if (end === "refused") expect(meanwhile.map((each) => on(request, each).answer)).toContain(request.answer);
    if (end === "committed" && request.fresh) expect(meanwhile.map((each) => each[CLOCK])).toContain(request.clock);
  }
  return feed.length - new Set(feed.map(({ revision }) => JSON.stringify(revision))).size;
}

it.each([
  ["tells a late transaction nothing of its passenger's full disk", 591498517],
  ["ends no request while its stalled body runs", 8749093],
])("%s", async (_title, seed) => {
  await check(seed);
});

it("gives every history of racing transactions a serial order, and each request its true outcome", async () => {
  const minutes = Number(process.env["MODEL_MINUTES"] ?? 0);
  const first = Number(process.env["STRONGROOM_SEED"] ?? (minutes > 0 ? randomInt(1e9) : 1));
  let [runs, passengers] = [0, 0];
  for (; runs < 1000 || process.cpuUsage().user < minutes * 60e6; runs++) {
    passengers += await check(first + runs).catch((cause) => {
      throw new Error(`repeat it with STRONGROOM_SEED=${first + runs}`, { cause });
    });
  }
  if (minutes > 0) process.stdout.write(`${runs} histories from seed ${first}, with ${passengers} passengers\n`);
  expect(passengers).toBeGreaterThan(runs);
}, 0);
