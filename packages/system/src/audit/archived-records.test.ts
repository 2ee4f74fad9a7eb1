/** The records of other nodes reach a store, and the search of a test's node reads them there. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { AuditArchive, type FoundRequest, indexKey, type SearchGap, type SearchPage } from "@strongroom/audit";
import { indexSegments, searchArchive, searchStreams } from "@strongroom/audit/search";
import { MemoryAuditDisk } from "@strongroom/audit/testing";
import { userpassFactory } from "@strongroom/auth";
import { MemoryStore as MemoryBackups } from "@strongroom/backup/testing";
import { AuditHeadWriter } from "@strongroom/core";
import { toUuid } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { encodeHold, encodeRemoval, RESTORES_KEY, removedNodeKey, runTransaction } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it } from "vitest";
import { ArchivingNode, type ArchivingNodeOptions, RETENTION_MS } from "../testing/archiving-node.ts";
import { PLAIN_KDF } from "../testing/memory-cluster.ts";
import { bodyOf, TestNode } from "../testing/test-node.ts";

interface Result {
  readonly requests: FoundRequest[];
  readonly gaps: SearchGap[];
  readonly complete: boolean;
  readonly next: string;
}

const WAIT = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
const MINUTE_MS = 60_000;
/** Gives a record about 8 KiB. */
const PADDING = "x".repeat(4000);

async function world() {
  const time = new VirtualTime();
  const node = new TestNode([userpassFactory], {
    store: new MemoryStore({ clock: time, timers: time }),
    kdf: PLAIN_KDF,
    background: false,
  });
  await node.initialize();
  const store = new MemoryBackups();
  const calls: string[] = [];
  const outage = { isOn: false, hangs: false };
  store.state.onCall = (call, path) => {
    calls.push(`${call} ${path}`);
    if (outage.isOn) throw new Error("the store is away");
    return outage.hangs ? new Promise(() => {}) : undefined;
  };
  const stores = () => [{ schedule: "main", store, takesRecords: true }];
  const parts = { stores, keys: node.barrier, retentionMs: RETENTION_MS, timers: time, run: searchArchive };
  const [own] = await node.dependencies.auditMembers();
  const members = [own];
  Object.assign(node.dependencies, { auditArchive: new AuditArchive(parts), auditMembers: async () => members });
  const pass = async (ms: number, stepMs = 1000) => {
    await nextTurn();
    for (let passed = 0; passed < ms; passed += stepMs) {
      time.skip(stepMs);
      time.advance(0);
      await nextTurn();
    }
  };
  const search = async (given: Record<string, string> = {}) => {
    const query = new Map(Object.entries({ path: "kv/*", ...given }).map(([name, value]) => [name, [value]]));
    const result = bodyOf(await node.call("read", "sys/audit-search", { query })) as Result;
    return { ...result, paths: result.requests.map(({ path }) => path) };
  };
  const restores: Uint8Array[] = [];
  return {
    time,
    node,
    files: store.state.files,
    calls,
    outage,
    pass,
    search,
    ownId: toUuid(node.barrier.clusterId),
    start: (id: number, options: Partial<ArchivingNodeOptions> = {}) =>
      new ArchivingNode({ id, clusterId: "first", barrier: node.barrier, time, store, ...options }),
    restore: async () => {
      await pass(1000);
      restores.push(encodeHold({ snapshotMs: time.wallMs() - 3_600_000, restoredMs: time.wallMs() }));
      await runTransaction(node.store, (tx) => tx.put(RESTORES_KEY, 0, Buffer.concat(restores)), WAIT);
    },
    addMember: (id: number, search: (query: Parameters<typeof searchStreams>[1]) => SearchPage) =>
      members.push({
        ...(own as NonNullable<typeof own>),
        nodeId: id,
        name: `node-${id}`,
        search: async (q) => search(q),
      }),
  };
}

const silent = (kind: SearchGap["kind"]) => (): SearchPage => ({
  requests: [],
  more: false,
  gaps: [{ node: "node-2", kind, message: "it did not answer" }],
});
const namesIn = (files: ReadonlyMap<string, unknown>, ending: string) =>
  [...files.keys()].filter((name) => name.endsWith(ending));

describe("a member's archive", () => {
  it("has each record within a minute, encrypted, and gets one file a minute while the member is idle", async () => {
    const { start, pass, files, calls, restore, search } = await world();
    const old = start(2);
    await pass(5000);
    await old.read("kv/payroll");
    await pass(30_000);
    expect(namesIn(files, ".records")).toHaveLength(1);
    for (const [name, file] of files) expect(name + Buffer.from(file).toString()).not.toMatch(/payroll|node-2|10\.0\./);

    calls.length = 0;
    await pass(10 * MINUTE_MS);
    expect(calls.filter((call) => call.startsWith("write "))).toHaveLength(10);
    expect(files.size).toBe(3);
    old.kill();
    await restore();
    expect((await search()).paths).toEqual(["kv/payroll"]);
  });

  it("counts in sys/audit-status once searches read it, unless its store hangs", async () => {
    const { node, time, start, pass, outage, restore } = await world();
    const query = new Map([["archive", ["true"]]]);
    const status = async () => bodyOf(await node.call("read", "sys/audit-status", { query }));
    const [old, startMs] = [start(2), time.wallMs()];
    await old.read("kv/payroll");
    await old.stop();
    expect(await status()).not.toHaveProperty("archive_since");
    await pass(180 * MINUTE_MS, 10 * MINUTE_MS);
    await restore();
    expect(await status()).toMatchObject({ archive_since: new Date(startMs).toISOString(), archive_days: 0.1 });
    outage.hangs = true;
    const [late] = await Promise.all([status(), pass(5000)]);
    expect(late).not.toHaveProperty("archive_since");
  });

  it("keeps few files for a trickle of records, and continues after a restart without writing them again", async () => {
    const { start, pass, files, calls, restore, search } = await world();
    const old = start(2);
    for (let i = 0; i < 20; i++) await old.read(`kv/${i}`).then(() => pass(30_000));
    expect(namesIn(files, ".records").length).toBeLessThanOrEqual(2);
    await old.stop();
    calls.length = 0;
    const again = start(2, { disk: old.disk });
    await pass(1000);
    expect(calls.filter((call) => /^write .*records$/.test(call))).toEqual([]);
    await again.read("kv/last");
    await again.stop();
    await restore();
    expect(await search()).toMatchObject({ complete: true, paths: { length: 21 } });
  });

  it("catches up after an hour without the store, and a condition says so meanwhile", async () => {
    const { start, pass, outage, restore, search } = await world();
    const old = start(2);
    const subjects = () =>
      old.metrics.snapshot().conditions?.find(({ kind }) => kind.name.includes("archive"))?.subjects;
    await pass(1000);
    outage.isOn = true;
    await old.read("kv/during");
    await pass(60 * MINUTE_MS, 10_000);
    expect(subjects()).toMatchObject([{ name: "main", detail: "the store is away" }]);
    outage.isOn = false;
    await pass(15_000);
    expect(subjects()).toEqual([]);
    old.kill();
    await restore();
    expect((await search()).paths).toEqual(["kv/during"]);
  });

  it("gets a missing or cut file again from its member", async () => {
    const { start, pass, files, restore, search } = await world();
    const old = start(2, { segmentBytes: 1 });
    for (const path of ["kv/one", "kv/two"]) await old.read(path);
    await pass(2 * MINUTE_MS);
    const [missing = "", cut = ""] = namesIn(files, ".records");
    files.delete(missing);
    files.set(cut, new Uint8Array(10));
    await pass(60 * MINUTE_MS, 30_000);
    await old.stop();
    await restore();
    expect(await search()).toMatchObject({ complete: true, paths: ["kv/one", "kv/two"] });
  });

  it("loses the segments that retention has deleted, and says that they have expired", async () => {
    const { start, pass, files, restore, search } = await world();
    const old = start(2, { segmentBytes: 1 });
    for (const path of ["kv/one", "kv/two"]) await old.read(path).then(() => pass(MINUTE_MS));
    const [first = ""] = old.disk.list();
    old.disk.create(`${first.split(".")[0]}.expired-3.${"A".repeat(86)}`);
    old.disk.remove(first);
    await pass(3 * MINUTE_MS);
    expect(namesIn(files, ".records")).toHaveLength(1);
    await old.stop();
    await restore();
    expect(await search()).toMatchObject({ complete: false, paths: ["kv/two"], gaps: [{ kind: "expired" }] });
  });

  it("is removed by a later cluster when its node would have deleted it, and never by a copy", async () => {
    const { start, pass, files, restore, search, ownId, node } = await world();
    const old = start(2);
    await old.read("kv/one");
    await old.stop();
    await restore();
    const ofOld = () => [...files.keys()].filter((name) => name.includes("/2-"));
    const successor = start(1, { clusterId: ownId });
    await pass(RETENTION_MS - 3_600_000, RETENTION_MS - 3_600_000);
    expect(await search()).toMatchObject({ complete: true, paths: ["kv/one"] });
    await successor.stop();

    const copy = start(3, { clusterId: "copy", isCopy: true });
    await pass(7_200_000, 3_600_000);
    await copy.stop();
    expect(ofOld()).not.toEqual([]);
    start(1, { clusterId: ownId });
    await pass(1000);
    expect(ofOld()).toEqual([]);
    await node.call("update", "sys/auth/userpass", { body: { type: "userpass" } });
    await node.call("update", "auth/userpass/users/mia", { body: { password: "pw" } });
    expect(bodyOf(await node.call("update", "sys/offboard/auth/userpass/users/mia", { body: {} }))).toMatchObject({
      clean: true,
    });
  });
});

describe("a search", () => {
  it("reads no store while all members answer", async () => {
    const { start, pass, calls, search, ownId } = await world();
    start(1, { clusterId: ownId });
    await pass(1000);
    calls.length = 0;
    expect([(await search()).complete, calls]).toEqual([true, []]);
  });

  it("finds the reads of each former cluster after two restores and a rotation of the keyring, page by page", async () => {
    const { node, start, pass, restore, search } = await world();
    const first = [start(2, { peers: [3] }), start(3, { peers: [2] })];
    for (const [i, each] of first.entries()) await each.read(`kv/first-${i}`).then(() => pass(1000));
    await node.call("update", "sys/rotate", { body: {} });
    for (const each of first) await each.stop();
    await restore();
    const second = start(4, { clusterId: "second" });
    await second.read("kv/second");
    await second.stop();
    await restore();
    const page = await search({ limit: "2" });
    expect(page).toMatchObject({ complete: true, requests: [{ node: "node-2" }, { node: "node-3" }] });
    expect(await search({ after: page.next })).toMatchObject({ complete: true, paths: ["kv/second"], next: "" });
  });

  it("accounts only for the span of a lost member's mark, and an offboarding is then not clean", async () => {
    const { node, time, start, pass, restore, search } = await world();
    await node.call("update", "sys/auth/userpass", { body: { type: "userpass" } });
    await node.call("update", "auth/userpass/users/mia", { body: { password: "pw" } });
    const old = start(2);
    await pass(1000);
    await old.read("kv/archived");
    await pass(35_000);
    const until = new Date(time.wallMs() - 10_000).toISOString();
    await old.read("kv/lost");
    old.kill();
    await restore();
    const gaps = [{ node: "node-2", kind: "departed", message: expect.stringContaining("were not archived") }];
    expect(await search()).toMatchObject({ complete: false, paths: ["kv/archived"], gaps });
    expect(await search({ until })).toMatchObject({ complete: true, paths: ["kv/archived"] });
    expect(await search({ since: new Date(time.wallMs()).toISOString() })).toMatchObject({ complete: true });
    expect(bodyOf(await node.call("update", "sys/offboard/auth/userpass/users/mia", { body: {} }))).toMatchObject({
      clean: false,
      problems: [],
      verdict: { answer: "unknown" },
    });
  });

  it("leaves out a copy that was made after the last restore", async () => {
    const { time, start, pass, restore, search } = await world();
    await start(2).stop();
    await restore();
    await pass(1000);
    const copy = start(3, { clusterId: "copy", isCopy: true, restoredMs: time.wallMs() });
    await copy.read("kv/rehearsed");
    await pass(MINUTE_MS);
    expect(await search()).toMatchObject({ complete: true, paths: [] });
  });

  it("has the records of an earlier test copy up to its release, and no gap after that", async () => {
    const { start, pass, restore, search } = await world();
    const [original, copy] = [start(2), start(3, { clusterId: "copy", isCopy: true })];
    await pass(1000);
    await copy.read("kv/rehearsed");
    copy.releaseAsCopy();
    await pass(MINUTE_MS);
    copy.kill();
    await original.stop();
    await restore();
    expect(await search()).toMatchObject({ complete: true, paths: ["kv/rehearsed"] });
  });

  it("waits only once for a store that hangs", async () => {
    const { start, pass, outage, restore, search } = await world();
    await start(2).stop();
    await restore();
    outage.hangs = true;
    const gaps = [{ kind: "departed" }, { message: expect.stringContaining("does not answer") }];
    const [first] = await Promise.all([search(), pass(15_000)]);
    expect([first, await search()]).toMatchObject([{ gaps }, { gaps }]);
    outage.hangs = false;
    await pass(MINUTE_MS);
    expect((await search()).complete).toBe(true);
  });

  it("names a member that has archived nothing, though only the marks of the others know it", async () => {
    const { start, restore, search } = await world();
    await start(2, { peers: [3] }).stop();
    await restore();
    expect(await search()).toMatchObject({ complete: false, gaps: [{ node: "node-3", kind: "departed" }] });
  });

  it.each([
    ["a piece is missing", ".records", () => undefined],
    ["a piece is cut", ".records", (file: Uint8Array) => file.subarray(0, -1)],
    ["a piece is changed", ".records", (file: Uint8Array) => file.with(40, (file[40] ?? 0) ^ 1)],
    ["the closing mark is missing", ".mark", () => undefined],
    ["the closing mark is cut", ".mark", (file: Uint8Array) => file.subarray(0, 20)],
  ])("is incomplete if %s", async (_fault, ending, damage) => {
    const { start, pass, files, restore, search } = await world();
    const old = start(2);
    await pass(1000);
    await old.read("kv/one");
    await old.stop();
    await restore();
    expect((await search()).complete).toBe(true);
    const name = namesIn(files, ending).at(-1) ?? "";
    const damaged = damage(files.get(name) ?? new Uint8Array(0));
    if (damaged === undefined) files.delete(name);
    else files.set(name, damaged);
    expect(await search()).toMatchObject({ complete: false, paths: [], gaps: [{ node: "node-2" }] });
  });

  it("takes no file under another name, and names a store that is away", async () => {
    const { start, files, outage, restore, search } = await world();
    const old = start(2, { segmentBytes: 1 });
    for (const path of ["kv/one", "kv/two"]) await old.read(path);
    await old.stop();
    await restore();
    const [one = "", two = ""] = namesIn(files, ".records");
    files.set(one, files.get(two) ?? new Uint8Array(0));
    expect(await search()).toMatchObject({ complete: false, paths: ["kv/two"], gaps: [{ kind: "missing" }] });
    outage.isOn = true;
    const gaps = [{ kind: "departed" }, { kind: "unreachable", message: expect.stringContaining("schedule main") }];
    expect(await search()).toMatchObject({ complete: false, gaps });
  });

  it("reads the archive of a member that is down, sealed or removed", async () => {
    const { node, time, start, pass, search, addMember, ownId } = await world();
    let answer = silent("unreachable");
    const count = addMember(2, () => answer());
    const member = start(2, { clusterId: ownId });
    await member.read("kv/one");
    await pass(31_000);
    expect(await search()).toMatchObject({ complete: false, paths: ["kv/one"], gaps: [{ kind: "unreachable" }] });
    await member.stop();
    await pass(1000);
    expect(await search()).toMatchObject({ complete: true, paths: ["kv/one"] });
    answer = silent("sealed");
    expect(await search({ readers: "true" })).toMatchObject({ complete: true, paths: ["kv/one"] });
    expect(await search()).toMatchObject({ complete: false, gaps: [{ kind: "counted" }] });

    const members = await node.dependencies.auditMembers();
    Object.assign(node.dependencies, { auditMembers: async () => members.slice(0, count - 1) });
    await runTransaction(node.store, (tx) => tx.put(removedNodeKey(2), 0, encodeRemoval(time.wallMs())), WAIT);
    expect(await search()).toMatchObject({ complete: true, paths: ["kv/one"] });
  });

  it("does not believe a closing mark of a member that has served again while the store was away", async () => {
    const { node, start, pass, search, addMember, ownId } = await world();
    addMember(2, silent("unreachable"));
    await start(2, { clusterId: ownId }).stop();
    await pass(MINUTE_MS);
    expect((await search()).complete).toBe(true);
    const head = { stream: "stream-2", head: { seq: 1, hash: "00" } };
    await new AuditHeadWriter({ id: 2, name: "node-2" }, node).commit([head], new AbortController().signal);
    expect((await search()).complete).toBe(false);
  });

  it("lists each request once if a member's disk was set back, also those that only the archive has", async () => {
    const { start, pass, search, addMember, ownId } = await world();
    const member = start(2, { clusterId: ownId });
    await member.read("kv/before");
    const copy = new MemoryAuditDisk();
    for (const [name, bytes] of member.disk.files) copy.create(name).append(bytes);
    await member.read("kv/abandoned");
    await pass(1000);
    await member.stop();
    await pass(1000);
    const setBack = start(2, { clusterId: ownId, disk: copy });
    await setBack.read("kv/after");
    await pass(MINUTE_MS);
    addMember(2, (query) => ({ ...searchStreams(copy, query), setBackMs: setBack.archiver.setBackMs }));
    expect(await search()).toMatchObject({ complete: true, paths: ["kv/before", "kv/abandoned", "kv/after"] });
  });

  it("fetches only the pieces of its period that the index does not exclude", async () => {
    const { node, time, start, pass, files, calls, restore, search } = await world();
    const old = start(2);
    const times: string[] = [];
    for (const name of ["a", "b", "c"]) {
      times.push(new Date(time.wallMs()).toISOString());
      await old.read(...Array.from({ length: 200 }, () => `kv/${PADDING}`), `kv/${name}`);
      await old.read(...Array.from({ length: 40 }, () => `kv/${PADDING}`));
      await old.archiver.flush();
      await pass(MINUTE_MS);
    }
    await old.stop();
    const fetched = async (given: Record<string, string>) => {
      calls.length = 0;
      const { complete, paths } = await search(given);
      return [complete, paths, calls.filter((call) => /^read .*\.records$/.test(call)).length];
    };
    indexSegments(old.disk, indexKey(node.barrier));
    const again = start(2, { disk: old.disk });
    await pass(1000);
    await again.stop();
    await restore();
    expect(namesIn(files, ".index")).toHaveLength(1);
    // The fourth piece is the stream's end.
    expect(await fetched({ path: "kv/*a", since: times[1] ?? "" })).toEqual([true, [], 3]);
    expect(await fetched({ path: "kv/none" })).toEqual([true, [], 0]);
  });
});
