import { silentLogger } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { closeLine, NO_RECORD } from "../stream/chain.ts";
import { BLOCK_BYTES } from "../stream/compressed-segment.ts";
import { TIME_END } from "../stream/lines.ts";
import { segmentFile } from "../stream/names.ts";
import { MemoryAuditDisk } from "../testing/memory-disk.ts";
import { NO_NAMES } from "./client-names.ts";
import { IndexKeeper } from "./index-keeper.ts";
import { indexSegments } from "./index-segments.ts";
import { EVERY_REQUEST } from "./parse-query.ts";
import { searchStreams } from "./search-streams.ts";
import { INDEX_SUFFIX, readIndex, writeIndex } from "./segment-index.ts";
import type { SearchQuery } from "./types.ts";

const STREAM = "000001-aaaaaaaa";
const [FIRST, SECOND] = [segmentFile(STREAM, 1), segmentFile(STREAM, 2)];
const indexKey = new Uint8Array(32).fill(1);
const timeAt = (step: number): string => new Date(Date.UTC(2030, 0, 1) + step * 1000).toISOString();

function linesOf(records: readonly object[]): string[] {
  return records.map((record, i) => {
    const open = JSON.stringify({ time: timeAt(i), ...record }).slice(0, -1);
    return `${closeLine(open, { seq: i + 1, stream: STREAM, prev: NO_RECORD })}\n`;
  });
}

const AUTHS = [
  {},
  { display_name: "ann", entity_id: "e1" },
  { display_name: 'b"ö', accessor: "a1" },
  { display_name: "approle", metadata: { role_name: "web" } },
  { display_name: "token", client_token: `hmac-sha256:${"ab".repeat(32)}` },
  { lineage: { token: "t1", role: "auth/approle/role/web", creators: ["t0"], login: "ann" } },
  { lineage: { token: "t2", creator_roles: ["t/auth/jwt/role/ci"], entity_id: "e2", creator_entity_ids: ["e1"] } },
];
const PATHS = ["s/db", "s/app/db", "old/x", "db", 's/"é\\\u2028', "s//*", "auth/token/create/ci"];
const CLIENTS = ["ann", 'b"ö', "e1", "e2", "a1", "t0", "abababababab", "web", "role/ci", "auth/jwt/role/ci"];

const event = fc.record({
  kind: fc.constantFrom("answered", "answered", "answered", "login", "unanswered", "refused", "resumed", "torn"),
  auth: fc.constantFrom(...AUTHS),
  namespace: fc.constantFrom({ id: "root" }, { id: "root" }, { id: "t", path: "t/" }, { id: "t", path: "uu" }),
  path: fc.constantFrom(...PATHS),
  operation: fc.constantFrom("read", "update"),
});

type Event = typeof event extends fc.Arbitrary<infer Value> ? Value : never;

function recordsOf({ kind, auth, namespace, path, operation }: Event, i: number): object[] {
  const request = { id: `r${i >> 1}.${i}`, client_id: auth.entity_id, operation, namespace, path };
  if (kind === "refused") return [{ type: "refused", auth, request: { namespace }, count: 2 }];
  if (kind === "resumed") return [{ type: "stream", event: "resumed", refused: 2 }];
  const response = { type: "response", auth: kind === "login" ? { display_name: "new" } : auth, request };
  return [{ type: "request", auth, request }, ...(kind === "unanswered" ? [] : [response])];
}

const moved = (name: string): SearchQuery["otherNames"] => [
  { starts: [["old/", "s/"]], isCopy: false, periods: [{ name, presentName: name && "db" }] },
];

const conditions: fc.Arbitrary<Partial<SearchQuery>> = fc.oneof(
  fc.record({ path: fc.constantFrom(...PATHS, "s/", "t/s/db", "*/app/*", "s/*b", "*auth/token/create*") }),
  fc.record({ path: fc.constant("s/db"), alsoAt: fc.subarray(PATHS), alsoRead: fc.subarray(["db", "old/"]) }),
  fc.record({ path: fc.constantFrom("s/db", "s/"), otherNames: fc.constantFrom(moved("x"), moved("")) }),
  fc.record({ client: fc.constantFrom(...CLIENTS), path: fc.constantFrom("", "", "s/") }),
  fc.record({ names: fc.constantFrom(NO_NAMES, { ...NO_NAMES, roleNames: [{ name: "web", mount: "approle" }] }) }),
  fc.record({ requestId: fc.constantFrom("r0", "r1", "r1.2") }),
);

const scope = fc.record({
  only: fc.constantFrom<SearchQuery["only"]>(undefined, undefined, "reads", "readers"),
  since: fc.constantFrom("", "", timeAt(5)),
  until: fc.constantFrom("", "", timeAt(12)),
  limit: fc.constantFrom(1, 1000),
  tenant: fc.constantFrom(undefined, undefined, { path: "t/", ids: ["t"] }),
});

/** Each segment has `size` lines, and so one block. */
function indexedDisk(lines: readonly string[], size: number): MemoryAuditDisk {
  const disk = new MemoryAuditDisk();
  for (let i = 0; size * i < lines.length; i++) {
    const name = segmentFile(STREAM, i + 1);
    disk.create(name).append(Buffer.from(lines.slice(size * i, size * i + size).join("")));
    writeIndex(disk, name, indexKey);
  }
  return disk;
}

/** Two complete segments of 20 blocks, of which one has a read of `s/db` by Ann, and an open segment. */
function largeDisk(): MemoryAuditDisk {
  const disk = new MemoryAuditDisk();
  const records = Array.from({ length: 81 }, (_, i) => ({
    type: "response",
    auth: { display_name: i === 50 ? "ann" : "bob" },
    request: { id: `r${i}`, path: i === 50 ? "s/db" : "s/xy", data: "x".repeat(0.4 * BLOCK_BYTES) },
  }));
  const lines = linesOf(records);
  for (const i of [0, 1, 2])
    disk.create(segmentFile(STREAM, i + 1)).append(Buffer.from(lines.slice(40 * i, 40 * i + 40).join("")));
  return disk;
}

const OF_ANN: SearchQuery = { ...EVERY_REQUEST, client: "ann", limit: 10 };
const foundIn = (disk: MemoryAuditDisk): string[] =>
  searchStreams(disk, OF_ANN, { indexKey }).requests.map(({ request_id }) => request_id);
const indexesIn = (disk: MemoryAuditDisk): string[] => disk.list().filter((name) => name.endsWith(INDEX_SUFFIX));

describe("a search with indexes", () => {
  it("finds what a search of all records finds", () => {
    const events = fc.array(event, { maxLength: 12, size: "max" });
    const property = fc.property(events, fc.integer({ min: 1, max: 3 }), conditions, scope, (all, size, ...asked) => {
      const lines = linesOf(all.flatMap(recordsOf));
      if (all[0]?.kind === "torn") lines.unshift(`${lines[0]?.slice(0, -40)}\n`);
      const disk = indexedDisk(lines, size);
      const query = { ...EVERY_REQUEST, ...asked[0], ...asked[1] };
      expect(searchStreams(disk, query, { indexKey })).toEqual(searchStreams(disk, query));
    });
    fc.assert(property, { seed: 124, numRuns: 1000 });
  });

  it.each([{ client: "ann" }, { path: "s/db" }, { requestId: "r50" }])("reads only the block that has %j", (given) => {
    const disk = largeDisk();
    indexSegments(disk, indexKey);
    const read = vi.spyOn(disk, "read");
    const { requests } = searchStreams(disk, { ...EVERY_REQUEST, ...given }, { indexKey });
    expect(requests).toMatchObject([{ request_id: "r50" }]);
    const blocks = read.mock.calls.filter(([name, , length]) => [FIRST, SECOND].includes(name) && length > TIME_END);
    expect(blocks.map(([name]) => name)).toEqual([SECOND]);
  });

  it("sees the response to a login, although it names another client than its request", () => {
    const request = { id: "r", client_id: "e1", path: "auth/userpass/login/bob" };
    const lines = linesOf([
      { type: "request", auth: { entity_id: "e1" }, request },
      { type: "response", auth: { entity_id: "e2" }, request },
    ]);
    expect(searchStreams(indexedDisk(lines, 1), { ...EVERY_REQUEST, client: "e1" }, { indexKey }).requests).toEqual([]);
  });

  it("continues from the middle of a block, and reads a record that is longer than a block", () => {
    const disk = new MemoryAuditDisk();
    const reads = [0, 0, 3 * BLOCK_BYTES, 0].map((length, i) => ({
      type: "response",
      auth: { display_name: `c${i}` },
      request: { id: `r${i}`, path: i % 2 === 0 ? "s/db" : "s/xy", data: "x".repeat(length) },
    }));
    const [first = "", ...later] = linesOf(reads);
    const file = disk.create(FIRST);
    const query: SearchQuery = { ...EVERY_REQUEST, path: "s/db", only: "readers", limit: 10 };
    const offsets = new Map<string, number>();
    file.append(Buffer.from(first));
    const page = searchStreams(disk, query, { indexKey, progress: { page: undefined, offsets } });
    file.append(Buffer.from(later.join("")));
    writeIndex(disk, FIRST, indexKey);
    const { requests } = searchStreams(disk, query, { indexKey, progress: { page, offsets } });
    expect(requests.map(({ client }) => client)).toEqual(["c0", "c2"]);
  });

  it.each<[string, (disk: MemoryAuditDisk, index: Buffer) => unknown]>([
    ["emptied", (_disk, index) => index.fill(0, 100)],
    ["cut short", (disk, index) => disk.files.set(SECOND + INDEX_SUFFIX, index.subarray(0, 10))],
    ["deleted", (disk) => disk.remove(SECOND + INDEX_SUFFIX)],
    ["that of another segment", (disk) => disk.replace(SECOND + INDEX_SUFFIX, disk.read(FIRST + INDEX_SUFFIX, 0, 1e6))],
    ["made with another key", (disk) => writeIndex(disk, SECOND, new Uint8Array(32))],
    [
      "made while the segment was falsified",
      (disk) => {
        const original = Buffer.from(disk.read(SECOND, 0, 1e9));
        disk.files.set(SECOND, Buffer.from(original.toString().replace('"ann"', '"bob"')));
        writeIndex(disk, SECOND, indexKey);
        disk.remove(SECOND);
        disk.nowMs++;
        disk.create(SECOND).append(original);
      },
    ],
  ])("misses no record if an index is %s", (_name, damage) => {
    const disk = largeDisk();
    indexSegments(disk, indexKey);
    damage(disk, disk.files.get(SECOND + INDEX_SUFFIX) as Buffer);
    expect(readIndex(disk, SECOND, indexKey)).toBeUndefined();
    expect(foundIn(disk)).toEqual(["r50"]);
    indexSegments(disk, indexKey);
    expect(readIndex(disk, SECOND, indexKey)).toHaveLength(20);
  });
});

describe("the indexing of segments", () => {
  it("leaves a low disk's room to the records, and hides none when the disk runs full", () => {
    const disk = largeDisk();
    [disk.freeBytes, disk.lowBytes] = [1000, 1000];
    indexSegments(disk, indexKey);
    expect(indexesIn(disk)).toEqual([]);
    disk.lowBytes = 0;
    expect(() => indexSegments(disk, indexKey)).toThrow("ENOSPC");
    expect(foundIn(disk)).toEqual(["r50"]);
  });

  it("waits while the node is sealed or flooded, and removes the index of a deleted segment", async () => {
    const [disk, timers, keys] = [largeDisk(), new VirtualTime(), { sealed: true }];
    const index = vi.fn(async () => indexSegments(disk, indexKey));
    const keeper = new IndexKeeper({
      disk,
      timers,
      clock: timers,
      keys,
      index,
      compress: async () => false,
      logger: silentLogger,
    });
    const pass = async (intervals: number, meanwhile?: (i: number) => unknown): Promise<void> => {
      for (let i = 0; i < intervals; i++) {
        meanwhile?.(i);
        timers.advance(15_000);
        await new Promise(setImmediate);
      }
    };
    await pass(3);
    keys.sealed = false;
    await pass(3, (i) => disk.create(segmentFile(STREAM, 4 + i)));
    expect(index).not.toHaveBeenCalled();
    await pass(3);
    expect(index).toHaveBeenCalledOnce();
    disk.remove(FIRST);
    await pass(1);
    expect(indexesIn(disk)).toEqual([SECOND + INDEX_SUFFIX]);
    keeper.close();
  });
});
