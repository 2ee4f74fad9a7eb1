import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { MetricsRegistry, metricsText, present, SecretBytes, silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { afterAll, describe, expect, it, vi } from "vitest";
import { AuditLog } from "./audit-log.ts";
import { DeviceConsumer } from "./consumer/device-consumer.ts";
import { enforceRetention } from "./consumer/retention.ts";
import { Rewriter } from "./consumer/rewrite.ts";
import { markExpired } from "./signing/expiry-marker.ts";
import { HeadKeeper } from "./signing/head-keeper.ts";
import { type HeadUpdate, updatedHeads } from "./signing/head-update.ts";
import { type AuditHeads, parseHeads, type StreamHeads } from "./signing/heads.ts";
import { auditPublicKey, headSigner } from "./signing/signature.ts";
import { closeLine, lineHash, NO_RECORD, parseLink } from "./stream/chain.ts";
import { recoverStreams } from "./stream/recovery.ts";
import { DiskFaultError, MemoryAuditDisk } from "./testing/memory-disk.ts";
import { testSalt } from "./testing/salt.ts";
import { verifyAudit } from "./verify.ts";
import type { VerifyOptions } from "./verify-report.ts";

const root = mkdtempSync(join(tmpdir(), "strongroom-signed-"));
afterAll(() => rmSync(root, { recursive: true }));

const SIGNED = '"event":"signed"';
const OTHER_KEYS = { sealed: false, auditKey: () => new SecretBytes(new Uint8Array(32).fill(8)) };

/** A node with one worker, whose heads are kept in a map. */
class Node {
  disk = new MemoryAuditDisk();
  time = new VirtualTime();
  readonly keys = testSalt();
  readonly rows = new Map<string, StreamHeads>();
  readonly metrics = new MetricsRegistry();
  readonly #entropy = new SeededRandom(1);
  readonly #segmentBytes: number;
  commits = 0;
  hasQuorum = true;
  log!: AuditLog;
  keeper!: HeadKeeper;

  constructor(segmentBytes = 1e9) {
    this.#segmentBytes = segmentBytes;
    this.start();
  }

  start(): void {
    recoverStreams(this.disk, this.time);
    const { disk, time, metrics } = this;
    const { salt, source } = this.keys;
    const common = { timers: time, logger: silentLogger, metrics };
    this.log = new AuditLog(
      { node: "n1", worker: "worker-0", segmentBytes: this.#segmentBytes },
      { ...common, disk, salt, keys: source, clock: time, entropy: this.#entropy },
    );
    this.keeper = new HeadKeeper({
      ...common,
      log: this.log,
      node: { disk, deviceMarks: () => [] },
      canCommit: () => !source.sealed,
      commit: async (updates) => {
        if (!this.hasQuorum) throw new Error("no quorum");
        this.commits++;
        for (const update of updates) this.apply(update);
      },
    });
  }

  /** The old process writes nothing more, because its timers no longer run. */
  crash(disk: MemoryAuditDisk = this.disk): void {
    this.time = new VirtualTime(this.time.wallMs());
    this.disk = disk;
    this.start();
  }

  apply(update: HeadUpdate): void {
    const { stream } = update;
    const empty = { stream, node: "n1", member: "c/1", time: "2030", expired_seq: 0, devices: [] };
    this.rows.set(stream, updatedHeads(this.rows.get(stream) ?? empty, update));
  }

  async read(): Promise<void> {
    const request = { id: "r", path: "secret/a", namespace: "", remoteAddress: "10.0.0.1", remotePort: 1 };
    this.log.response(this.log.request({ ...request, operation: "read" }), undefined);
    const recorded = this.log.recorded();
    this.time.advance(0);
    await recorded;
  }

  /** Each second has one read, and ends with a commit of the heads. */
  async serve(seconds: number): Promise<this> {
    for (let i = 0; i < seconds; i++) {
      await this.read();
      await this.idle();
    }
    return this;
  }

  async idle(): Promise<void> {
    this.time.advance(1000);
    this.time.advance(0);
    await this.keeper.look();
  }

  /** Deletes all complete segments. */
  expire(): void {
    const parts = { disk: this.disk, clock: this.time, consumers: [], record: () => {}, keys: this.keys.source };
    enforceRetention({ maxBytes: 0, maxAgeMs: 0 }, parts);
  }

  /** Delivers all records to the device `late`, commits its marks, and returns the batches in their order. */
  async catchUp(): Promise<string[][]> {
    const { disk, time } = this;
    const batches: string[][] = [];
    const write = async (lines: readonly Uint8Array[]): Promise<void> => {
      batches.push(lines.map((line) => Buffer.from(line).toString().trimEnd()));
    };
    const maxLineBytes = Number.POSITIVE_INFINITY;
    const consumer = new DeviceConsumer({
      random: new SeededRandom(1),
      config: { path: "late/", type: "file", uuid: "u", description: "", local: false, options: {}, enabledMs: 0 },
      device: { maxLineBytes, settleMs: 0, write, reopen: () => {}, close: async () => {} },
      rewriter: new Rewriter({ hmacAccessor: true, elideListResponses: false, maxLineBytes }, this.keys.salt),
      disk,
      clock: time,
      timers: time,
      logger: silentLogger,
    });
    consumer.start();
    for (let round = 0; round < 10; round++) {
      await nextTurn();
      time.advance(50);
    }
    await consumer.stop();
    for (const { stream, ...mark } of consumer.received) {
      this.apply({ stream, device: { device: "late/", file: "/log/late.log", alters: false, ...mark } });
    }
    return batches;
  }

  /** Marks `lines` as received by `device`. */
  deliver(device: string, lines: readonly string[], alters = false): void {
    for (const line of lines) {
      const { stream, seq } = present(parseLink(line), "a record");
      const { time } = JSON.parse(line) as { time: string };
      const mark = { device: `${device}/`, file: `/log/${device}.log`, seq, hash: lineHash(line), time, alters };
      this.apply({ stream, device: mark });
    }
  }

  heads(): AuditHeads {
    const keys = [auditPublicKey(this.keys.source)];
    return parseHeads(JSON.stringify({ version: 1, keys, streams: [...this.rows.values()] }));
  }

  verify(options: VerifyOptions = {}, files: Iterable<readonly [string, string | Buffer]> = this.disk.files) {
    const directory = mkdtempSync(join(root, "files-"));
    for (const [name, content] of files) writeFileSync(join(directory, name), content);
    return verifyAudit([directory], { heads: this.heads(), ...options });
  }

  /** Verifies `lines` in place of the first segment, or as the file `name`. */
  verifyLines(lines: readonly string[], name = this.disk.list()[0] ?? "", options: VerifyOptions = {}) {
    return this.verify(options, [[name, `${lines.join("\n")}\n`]]);
  }
}

/** Recomputes the chain, and signs it with `keys` if they are given. */
function rechain(lines: readonly string[], keys?: typeof OTHER_KEYS): string[] {
  const sign = keys && headSigner(keys);
  let prev = NO_RECORD;
  return lines.map((line, i) => {
    const link = { seq: i + 1, stream: parseLink(line)?.stream ?? "", prev };
    const own = line.slice(0, line.lastIndexOf(',"seq":'));
    const closed = closeLine(sign && line.includes(SIGNED) ? sign("2030-01-01T00:00:00.000Z", link) : own, link);
    prev = lineHash(closed);
    return closed;
  });
}

const edited = (lines: readonly string[], at: number): string[] =>
  lines.map((line, i) => (i === at ? line.replace('"type":"', '"type":"x') : line));

describe("signing", () => {
  it("signs once a second while a stream grows, and neither signs nor commits while it is idle", async () => {
    const node = await new Node().serve(3);
    const before = [node.disk.lines().length, node.commits];
    for (let i = 0; i < 5; i++) await node.idle();
    expect([node.disk.lines().length, node.commits]).toEqual(before);
    expect(node.verify()).toMatchObject({ problems: [], signed: { signatures: 3, unsigned: 0 } });
    await node.read();
    expect(node.verify()).toMatchObject({ problems: [], signed: { unsigned: 2 } });
  });

  it("covers the records of a sealed node after its unseal, also those before a restart", async () => {
    const node = new Node();
    node.keys.source.sealed = true;
    (await node.serve(2)).crash();
    await node.serve(1);
    expect(node.verify().signed).toMatchObject({ signatures: 0, unsigned: 9 });
    node.keys.source.sealed = false;
    node.hasQuorum = false;
    await node.idle();
    expect(node.verify()).toMatchObject({ problems: [], signed: { signatures: 1, unsigned: 0 } });
  });

  it("records requests while heads cannot be committed, and commits them later", async () => {
    const node = new Node();
    node.hasQuorum = false;
    await node.serve(2);
    expect(metricsText([node.metrics.snapshot()])).toMatch(/strongroom_audit_head_commit_failures\S* 2/);
    node.hasQuorum = true;
    await node.idle();
    expect(node.heads().streams).toMatchObject([{ head: { seq: 7 } }]);
  });

  it("derives the same public key in every release", () => {
    expect(auditPublicKey(testSalt().source).id).toBe("47c68eac092696b8");
  });
});

describe("verifyAudit with heads", () => {
  it("finds every recomputed chain, whether its signatures were kept, removed or made with another key", async () => {
    const node = await new Node().serve(6);
    const lines = node.disk.lines();
    const forgeries = [
      (changed: string[]) => rechain(changed),
      (changed: string[]) => rechain(changed, OTHER_KEYS),
      (changed: string[]) => rechain(changed.map((line) => line.replace(SIGNED, '"event":"resumed"'))),
      (changed: string[]) => rechain(changed.filter((line) => !line.includes(SIGNED))),
    ];
    fc.assert(
      fc.property(fc.nat(lines.length - 1), fc.constantFrom(...forgeries), (at, forge) => {
        expect(node.verifyLines(forge(edited(lines, at))).problemCount).toBeGreaterThan(0);
      }),
      { seed: 1, numRuns: 60 },
    );
    expect(node.verifyLines(rechain(edited(lines, 8))).problems).toMatchObject([{ kind: "forged", seq: 8, line: 10 }]);
    const swapped = lines.toSpliced(7, 2, lines[8] ?? "", lines[7] ?? "");
    expect(node.verifyLines(rechain(swapped)).problems).toMatchObject([{ kind: "forged", seq: 8 }]);
  });

  it("finds a cut tail with its first missing record, unless the files are an excerpt", async () => {
    const node = await new Node().serve(3);
    const lines = node.disk.lines();
    for (let kept = 1; kept < lines.length; kept++) {
      expect(node.verifyLines(lines.slice(0, kept)).problems).toMatchObject([{ kind: "truncated", seq: kept + 1 }]);
    }
    expect(node.verifyLines(lines.slice(0, 4), undefined, { partial: true }).problems).toEqual([]);
  });

  it("finds a stream that was rewritten while its node was down", async () => {
    const node = await new Node().serve(2);
    const lines = edited(node.disk.lines(), 1).map((line) => line.replace(SIGNED, '"event":"resumed"'));
    node.disk.files.set(node.disk.list()[0] ?? "", Buffer.from(`${rechain(lines).join("\n")}\n`));
    node.crash();
    await node.serve(1);
    expect(node.verify().problems).toMatchObject([{ kind: "forged" }]);
  });

  it("finds an edit that poses as a device's form of the record", async () => {
    const node = await new Node().serve(2);
    const lines = node.disk.lines();
    const posing = lines.with(1, `${edited(lines, 1)[1]?.slice(0, -1)},"original":"${lineHash(lines[1] ?? "")}"}`);
    node.deliver("plain", lines);
    node.deliver("eliding", lines, true);
    expect(node.verifyLines(posing).problems).toMatchObject([{ kind: "forged", seq: 2 }]);
    expect(node.verifyLines(posing, "plain.log").problems).toMatchObject([{ kind: "forged", seq: 2 }]);
    expect(node.verifyLines(posing, "eliding.log")).toMatchObject({ altered: 1, problems: [] });
  });

  it("finds each missing segment and stream, and accepts those that expired", async () => {
    const node = await new Node(1000).serve(3);
    node.crash();
    await node.serve(3);
    expect(node.verify().problems).toEqual([]);
    const files = [...node.disk.files];
    for (const [gone] of files) {
      const rest = files.filter(([name]) => name !== gone);
      expect(node.verify({}, rest).problemCount, gone).toBeGreaterThan(0);
    }
    const second = files.filter(([name]) => name.startsWith("000002"));
    expect(node.verify({}, second).problems).toMatchObject([{ kind: "missing", seq: 1, file: "" }]);

    const earlier = node.heads();
    node.expire();
    expect(node.disk.list().filter((name) => name.endsWith(".jsonl"))).toHaveLength(1);
    expect(node.verify({ heads: earlier }).problems).toEqual([]);
    await node.serve(3);
    node.expire();
    expect(node.verify().problems).toEqual([]);
    expect(node.disk.list().filter((name) => name.includes(".expired-"))).toHaveLength(2);
  });

  it("accepts expiries without a quorum and right before a crash, also with the heads of an old backup", async () => {
    const node = await new Node(1000).serve(3);
    const backup = node.heads();
    node.hasQuorum = false;
    for (let i = 0; i < 3; i++) {
      node.expire();
      node.crash();
      await node.serve(3);
    }
    node.hasQuorum = true;
    await node.idle();
    for (const heads of [backup, node.heads()]) {
      expect(node.verify({ heads, nodes: ["n1"] })).toMatchObject({ problems: [], signed: { unsigned: 0 } });
    }
  });

  it("marks an expiry after the deletion if the disk is too full before it", async () => {
    const node = await new Node(1000).serve(3);
    vi.spyOn(node.disk, "create").mockImplementationOnce(() => {
      throw new DiskFaultError("ENOSPC");
    });
    node.expire();
    expect(node.verify().problems).toEqual([]);
    expect(node.verify().signed?.expired).toBe((parseLink(node.disk.lines()[0] ?? "")?.seq ?? 0) - 1);
  });

  it("does not believe an expiry marker that was changed or signed with another key", async () => {
    const node = await new Node(1000).serve(3);
    const stream = node.log.heads[0]?.stream ?? "";
    node.disk.remove(node.disk.list()[0] ?? "");
    markExpired(node.disk, node.keys.source, { stream, toSeq: 1 });
    node.disk.create(node.disk.list().at(-1)?.replace("expired-1", "expired-9") ?? "");
    markExpired(node.disk, OTHER_KEYS, { stream, toSeq: 9 });
    expect(node.verify().problems).toMatchObject([{ kind: "missing", seq: 1 }]);
  });

  it("counts the records between a signature and dropped records as unsigned", async () => {
    const node = await new Node().serve(3);
    node.log.control({
      event: "dropped",
      stream: node.log.heads[0]?.stream ?? "",
      fromSeq: 7,
      toSeq: 8,
      devices: ["a/"],
    });
    await node.idle();
    expect(node.verifyLines(node.disk.lines().toSpliced(6, 2), "a.log")).toMatchObject({
      problems: [],
      dropped: 2,
      signed: { unsigned: 2 },
    });
  });

  it("accepts a device that has records which a power failure took from the node", async () => {
    for (const lost of [1, 2]) {
      const node = await new Node().serve(2);
      await node.read();
      const delivered = node.disk.lines().slice(0, 7 + lost);
      node.deliver("remote", delivered);
      node.crash(node.disk.afterPowerFailure());
      await node.serve(1);
      const later = node.disk.lines().filter((line) => parseLink(line)?.stream.startsWith("000002"));
      expect(node.verify().problems).toEqual([]);
      expect(node.verifyLines([...delivered, ...later], "remote.log")).toMatchObject({
        problems: [],
        signed: { unsigned: lost },
      });
    }
  });

  it("accepts a power failure after a stream was closed", async () => {
    const node = await new Node().serve(1);
    const closed = node.log.close();
    node.time.advance(0);
    await closed;
    node.start();
    await node.serve(1);
    node.crash(node.disk.afterPowerFailure());
    expect(node.verify().problems).toEqual([]);
  });

  it("accepts a device's file that was rotated at any point of a catch-up", async () => {
    const node = new Node(1000);
    for (let i = 0; i < 3; i++) {
      (await node.serve(2)).crash();
    }
    await node.serve(1);
    const batches = await node.catchUp();
    expect(batches.flat()).toHaveLength(node.disk.lines().length);
    for (let rotated = 0; rotated < batches.length; rotated++) {
      expect(node.verifyLines(batches.slice(rotated).flat(), "late.log").problems).toEqual([]);
    }
    const without = batches.flat().filter((line) => !parseLink(line)?.stream.startsWith("000002"));
    expect(node.verifyLines(without, "late.log").problems).toMatchObject([{ kind: "missing", seq: 1 }]);
  });

  it("accepts a node that lost power", async () => {
    const node = await new Node().serve(2);
    await node.read();
    node.crash(node.disk.afterPowerFailure());
    await node.serve(1);
    expect(node.verify()).toMatchObject({ problems: [], signed: { unsigned: 0 } });
  });

  it("requires of a device's files what that device has received", async () => {
    const node = await new Node().serve(2);
    node.crash();
    node.time.advance(5000);
    await node.serve(2);
    node.crash();
    node.time.advance(10_000);
    await node.serve(2);
    const lines = node.disk.lines();
    const of = (number: string) => lines.filter((line) => parseLink(line)?.stream.startsWith(number));
    const [lagging, late] = [lines.slice(0, 5), of("000003").slice(2)];
    node.deliver("all", lines);
    node.deliver("lagging", lagging);
    node.deliver("late", late);
    expect(node.verifyLines(lagging, "lagging.log").problems).toEqual([]);
    expect(node.verifyLines(late, "late.log").problems).toEqual([]);
    expect(node.verifyLines(late, "copy").problems).toEqual([]);
    expect(node.verifyLines(of("000003"), "all.log").problems).toEqual([]);
    const cut = lines.slice(0, -1);
    expect(node.verifyLines(cut, "all.log.1").problems).toMatchObject([{ kind: "truncated", seq: 7 }]);
    expect(node.verifyLines(cut, "copy", { device: "all" }).problems).toMatchObject([{ kind: "truncated" }]);
    const without = [...of("000001"), ...of("000003")];
    expect(node.verifyLines(without, "all.log").problems).toMatchObject([{ kind: "missing", seq: 1 }]);
  });

  it("requires the streams of other members only on request, and none of an earlier member with the same name", async () => {
    const node = await new Node().serve(1);
    const other = { head: { seq: 3, hash: NO_RECORD }, expired_seq: 0, devices: [], time: "2029" };
    node.rows.set("a", { ...other, stream: "000001-0000000a", node: "n1", member: "before-restore/1" });
    node.rows.set("b", { ...other, stream: "000001-0000000b", node: "n2", member: "c/2" });
    expect(node.verify({ nodes: ["n1"] })).toMatchObject({ problems: [], signed: { uncheckedNodes: ["n2"] } });
    expect(node.verify({ nodes: ["n2"] }).problems).toMatchObject([{ kind: "missing", stream: "000001-0000000b" }]);
    expect(() => node.verify({ nodes: ["n3"] })).toThrow("no stream of a node named n3");
  });

  it("refuses heads that are malformed", () => {
    const heads = new Node().heads();
    const changes = [{ version: 2 }, { keys: [] }, { keys: [{ id: "a", public_key: "b" }] }, { streams: [null] }];
    for (const text of ["", "null", ...changes.map((change) => JSON.stringify({ ...heads, ...change }))]) {
      expect(() => parseHeads(text)).toThrow(expect.objectContaining({ code: "invalid_audit_heads" }));
    }
  });
});
