import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { afterAll, describe, expect, it } from "vitest";
import { AuditLog } from "../audit-log.ts";
import { searchStreams } from "../search/search-streams.ts";
import type { SearchPage } from "../search/types.ts";
import { HeadKeeper } from "../signing/head-keeper.ts";
import { updatedHeads } from "../signing/head-update.ts";
import type { StreamHeads } from "../signing/heads.ts";
import { auditPublicKey } from "../signing/signature.ts";
import { closeLine, NO_RECORD } from "../stream/chain.ts";
import { streamOwners } from "../stream/owners.ts";
import { recoverStreams } from "../stream/recovery.ts";
import { shareBytesOf } from "../stream/worker-streams.ts";
import { MemoryAuditDisk } from "../testing/memory-disk.ts";
import { testSalt } from "../testing/salt.ts";
import { verifyAudit } from "../verify.ts";
import { enforceRetention, firstSeq } from "./retention.ts";

const KIB = 1024;
const DAY_MS = 86_400_000;
const SIZES = {
  segmentBytes: 32 * KIB,
  segmentAgeMs: 20_000,
  retentionBytes: 512 * KIB,
  retentionAgeMs: 600_000,
  workers: 1,
};

const root = mkdtempSync(join(tmpdir(), "strongroom-retention-"));
afterAll(() => rmSync(root, { recursive: true }));

/** A node with one worker, whose heads are kept in a map. */
class Node {
  readonly disk = new MemoryAuditDisk();
  readonly #keys = testSalt();
  readonly #entropy = new SeededRandom(1);
  readonly #rows = new Map<string, StreamHeads>();
  #time = new VirtualTime();
  #count = 0;
  #log!: AuditLog;
  #keeper!: HeadKeeper;

  constructor() {
    this.start();
  }

  /** Also stands for a crash: the timers of the old process no longer run. */
  start(): void {
    const { disk } = this;
    const time = new VirtualTime(this.#time.wallMs());
    this.#time = time;
    recoverStreams(disk, time);
    const common = { timers: time, logger: silentLogger, metrics: new MetricsRegistry() };
    this.#log = new AuditLog(
      { node: "n1", worker: "worker-0", ...SIZES, shareBytes: shareBytesOf(SIZES) },
      { ...common, disk, salt: this.#keys.salt, keys: this.#keys.source, clock: time, entropy: this.#entropy },
    );
    this.#keeper = new HeadKeeper({
      ...common,
      log: this.#log,
      node: { disk, deviceMarks: () => [] },
      canCommit: () => true,
      commit: async (updates) => {
        for (const update of updates) {
          const empty = { stream: update.stream, node: "n1", member: "c/1", time: "2030", expired_seq: 0, devices: [] };
          this.#rows.set(update.stream, updatedHeads(this.#rows.get(update.stream) ?? empty, update));
        }
      },
    });
  }

  /** Records reads of about 1 KiB each, lets `seconds` pass, and enforces the retention. */
  async serve(owner: string, reads: number, { seconds = 1, maxAgeMs = DAY_MS } = {}): Promise<void> {
    const [log, time, disk] = [this.#log, this.#time, this.disk];
    const place = { owner, namespace: owner, namespaceId: owner, remoteAddress: "10.0.0.1", remotePort: 1 };
    disk.nowMs = time.wallMs();
    for (let index = 0; index < reads; index++) {
      const request = { ...place, id: `r${this.#count++}`, operation: "read", path: `secret/${"x".repeat(200)}` };
      log.response(log.request(request), undefined);
      void log.recorded();
      time.advance(0);
    }
    disk.nowMs += seconds * 1000;
    time.advance(seconds * 1000);
    await this.#keeper.look();
    const parts = { disk, clock: time, consumers: [], record: () => {}, keys: this.#keys.source };
    enforceRetention({ maxBytes: SIZES.retentionBytes, maxAgeMs }, parts);
  }

  /** Searches as the tenant, or as the root namespace for the tenant's path. */
  search(owner: string, as: "tenant" | "root" = "tenant"): SearchPage {
    const all = { client: "", addresses: [], operations: [], requestId: "", errors: false, since: "", until: "" };
    const tenant = { path: `${owner}/`, ids: [owner], outermostId: owner };
    const place = as === "tenant" ? { path: "", tenant } : { path: `${owner}/` };
    return searchStreams(this.disk, { ...all, after: "", limit: 10_000, ...place });
  }

  get bytes(): number {
    return [...this.disk.files.values()].reduce((sum, { length }) => sum + length, 0);
  }

  verify(): ReturnType<typeof verifyAudit> {
    const directory = mkdtempSync(join(root, "node-"));
    for (const [name, bytes] of this.disk.files) writeFileSync(join(directory, name), bytes);
    const keys = [auditPublicKey(this.#keys.source)];
    return verifyAudit([directory], { heads: { version: 1, keys, streams: [...this.#rows.values()] } });
  }
}

describe("the retention of audit records", () => {
  it("keeps the records of the others however a tenant floods, and the streams stay verifiable", async () => {
    const step = fc.record({ reads: fc.nat(250), seconds: fc.constantFrom(1, 1, 20), crashes: fc.nat(7) });
    await fc.assert(
      fc.asyncProperty(fc.array(step, { minLength: 20, maxLength: 25 }), async (steps) => {
        const node = new Node();
        await node.serve("busy", 100);
        for (const { reads, seconds, crashes } of steps) {
          await node.serve("quiet", 1);
          await node.serve("flood", reads + 50, { seconds });
          if (crashes === 0) node.start();
          expect(node.bytes).toBeLessThanOrEqual(SIZES.retentionBytes + KIB);
        }
        expect(node.search("quiet")).toMatchObject({ requests: { length: steps.length }, gaps: [] });
        expect(node.search("busy")).toMatchObject({ requests: { length: 100 }, gaps: [] });
        expect(node.search("flood").gaps).toMatchObject([{ kind: "expired" }]);
        expect(node.verify()).toMatchObject({ problems: [], absent: [] });
      }),
      { seed: 1, numRuns: 2 },
    );
  });

  it("gives tenants that all flood equal parts", async () => {
    const node = new Node();
    await node.serve("first", 1000);
    for (let round = 0; round < 5; round++) await node.serve("second", 200);
    const [first, second] = [node.search("first").requests.length, node.search("second").requests.length];
    expect(Math.min(first, second)).toBeGreaterThan(0.9 * Math.max(first, second));
  });

  it("reports a surplus stream that is deleted as a whole, with its owner and the time of its end", async () => {
    const node = new Node();
    await node.serve("early", 30);
    node.start();
    await node.serve("quiet", 1, { seconds: 100 });
    const [surplus = ""] = streamOwners(node.disk.list()).keys();
    await node.serve("quiet", 1, { maxAgeMs: 50_000 });
    expect(node.disk.list().filter((name) => name.startsWith(surplus) && name.endsWith(".jsonl"))).toEqual([]);
    expect(node.disk.list()).toContain(`${surplus}.owner-early.until-${Date.UTC(2030, 0, 1, 0, 0, 1)}`);
    expect(node.search("early", "root").gaps).not.toEqual([]);
    expect(node.verify().problems).toEqual([]);
  });

  it("ends the surplus stream of a tenant that has become quiet", async () => {
    const node = new Node();
    await node.serve("early", 30);
    await node.serve("early", 0, { seconds: 45 });
    const [surplus] = streamOwners(node.disk.list()).keys();
    expect(node.verify().streams.find(({ stream }) => stream === surplus)?.end).toBe("closed");
  });
});

describe("firstSeq", () => {
  it.each([10, 200 * KIB])("numbers a first record of %i bytes, so that a loss is counted from it", (bytes) => {
    const disk = new MemoryAuditDisk();
    const file = disk.create("segment");
    const link = { seq: 7, stream: "000001-0000000a", prev: NO_RECORD };
    file.append(Buffer.from(closeLine(`{"data":"${"x".repeat(bytes)}"`, link)));
    expect(firstSeq(disk, "segment")).toBeUndefined();
    file.append(Buffer.from("\n"));
    expect(firstSeq(disk, "segment")).toBe(7);
  });
});
