import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { EMPTY_CONF_STATE, toIndex, toNodeId, toTerm } from "@strongroom/raft";
import { concatBytes } from "@strongroom/runtime";
import { decodeTarHeader, encodeTarHeader } from "@strongroom/runtime/tar";
import { encodeRow, KEY_KIND, type TableSnapshot } from "@strongroom/storage";
import { MemoryTable } from "@strongroom/storage/testing";
import fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { inspectSnapshot } from "../offline/inspect.ts";
import { REPLICA_STATE_KEY } from "../state/keys.ts";
import { encodeReplicaState } from "../state/replica-state.ts";
import { hashRow, RowDigest } from "../state/row-digest.ts";
import { archiveSnapshot } from "./archive.ts";
import { SnapshotDamagedError, SnapshotRefusedError } from "./errors.ts";
import { SnapshotSource } from "./source.ts";

const FILES = ["meta.json", "state.bin", "SHA256SUMS", "SHA256SUMS.sealed"];
const NOW_MS = 1_700_000_000_000;

async function source(
  values: readonly Uint8Array[],
  chunkBytes = 512,
  watch: (snapshot: TableSnapshot) => TableSnapshot = (snapshot) => snapshot,
): Promise<SnapshotSource> {
  const digest = new RowDigest();
  const rows = values.map((value, i) => {
    const key = Uint8Array.of(KEY_KIND.barrier, i >> 8, i & 255);
    return { type: "put", key, value: encodeRow({ revision: { index: 1, position: 0 }, term: 1, value }) } as const;
  });
  for (const { key, value } of rows) digest.add(hashRow(key, value));
  const state = encodeReplicaState({
    appliedIndex: toIndex(9),
    appliedTerm: toTerm(2),
    logTimeMs: NOW_MS,
    chain: new Uint8Array(32),
    digest: digest.bytes(),
    epochRevision: { index: 0, position: 0 },
    confState: { ...EMPTY_CONF_STATE, voters: [toNodeId(7)] },
  });
  const table = new MemoryTable();
  await table.write([{ type: "put", key: REPLICA_STATE_KEY, value: state }, ...rows]);
  const signer = { sign: () => ({ keyId: 3, mac: new Uint8Array(32).fill(7) }) };
  return new SnapshotSource(watch(table.snapshot()), {
    clusterId: new Uint8Array(16),
    nodeId: toNodeId(7),
    signer,
    chunkBytes,
  });
}

async function all(stream: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  for await (const part of stream) parts.push(part.slice());
  return concatBytes(parts);
}

async function* pieces(bytes: Uint8Array, size = 1000): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

const someRows = [new Uint8Array(3000).fill(1), new Uint8Array(10), new Uint8Array(70_000).fill(2)];

describe("a snapshot's archive", () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "archive-"));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it("is accepted by tar and sha256sum, and contains the bare snapshot as state.bin", async () => {
    writeFileSync(join(directory, "a.snap"), await all(archiveSnapshot(await source(someRows))));
    const run = (command: string, ...args: string[]) =>
      execFileSync(command, args, { cwd: directory, encoding: "utf8" });
    expect(run("tar", "-xzvf", "a.snap").trim().split("\n")).toEqual(FILES);
    expect(run("sha256sum", "-c", "SHA256SUMS")).toBe("meta.json: OK\nstate.bin: OK\n");
    const state = readFileSync(join(directory, "state.bin"));
    expect(new Uint8Array(state)).toEqual(await all((await source(someRows)).stream()));
    expect(JSON.parse(readFileSync(join(directory, "meta.json"), "utf8"))).toMatchObject({
      Version: 1,
      Index: 9,
      Term: 2,
      Size: state.length,
      Configuration: { Servers: [{ ID: "7", Suffrage: 0 }] },
    });
  });

  it("is read like the bare snapshot, even if it was compressed again", async () => {
    const values = fc.array(fc.uint8Array({ maxLength: 600 }), { maxLength: 12 });
    const property = fc.asyncProperty(values, fc.integer({ min: 1, max: 700 }), async (rows, chunkBytes) => {
      const archive = await all(archiveSnapshot(await source(rows, chunkBytes)));
      const bare = await all((await source(rows, chunkBytes)).stream());
      const expected = await inspectSnapshot(pieces(bare));
      expect(expected.trailer.rows).toBe(rows.length + 1);
      expect(await inspectSnapshot(pieces(archive, chunkBytes))).toEqual(expected);
      expect(await inspectSnapshot(pieces(gzipSync(gunzipSync(archive))))).toEqual(expected);
    });
    await fc.assert(property, { numRuns: 20 });
  });

  it("releases the table wherever its reader stops", async () => {
    for (let pieces = 1; pieces < 20; pieces++) {
      let closed = 0;
      const watch = (snapshot: TableSnapshot): TableSnapshot => ({
        getSync: (key) => snapshot.getSync(key),
        iterator: (range) => snapshot.iterator(range),
        close: () => {
          closed++;
          snapshot.close();
        },
      });
      const archive = archiveSnapshot(await source([new Uint8Array(3000)], 512, watch));
      for (let i = 0; i < pieces; i++) await archive.next();
      await archive.return();
      expect(closed, String(pieces)).toBe(1);
    }
  });

  it("is reported as damaged if it is truncated anywhere or any byte of it was changed", async () => {
    const archive = await all(archiveSnapshot(await source(someRows)));
    for (const length of [9, 50, 600, 5000, archive.length - 2000, archive.length - 1100, archive.length - 1]) {
      const error = await inspectSnapshot(pieces(archive.subarray(0, length))).catch((thrown: unknown) => thrown);
      expect(error instanceof SnapshotDamagedError, `${length}: ${String(error)}`).toBe(true);
    }
    for (let at = 600; at < archive.length; at += 997) {
      const changed = archive.slice();
      changed[at] = (changed[at] as number) ^ 1;
      await expect(inspectSnapshot(pieces(changed)), String(at)).rejects.toThrow(/snapshot/);
    }
  });

  it("of another product is refused as such", async () => {
    const file = (name: string, content: string) =>
      concatBytes([
        encodeTarHeader({ name, bytes: content.length }, NOW_MS),
        Buffer.from(content.padEnd(Math.ceil(content.length / 512) * 512, "\0")),
      ]);
    const end = new Uint8Array(1024);
    for (const tar of [
      concatBytes([file("notes.txt", "hello"), end]),
      concatBytes([file("state.bin", "a raft log of somebody else"), end]),
      Buffer.from("no archive at all".padEnd(600)),
    ]) {
      await expect(inspectSnapshot(pieces(gzipSync(tar)))).rejects.toThrow(SnapshotRefusedError);
    }
  });
});

describe("a tar header", () => {
  it("contains a file's length beyond the 8 GiB that octal digits can express", () => {
    for (const bytes of [0, 511, 8 ** 11 - 1, 8 ** 11, 2 ** 45]) {
      expect(decodeTarHeader(encodeTarHeader({ name: "state.bin", bytes }, NOW_MS))).toEqual({
        name: "state.bin",
        bytes,
      });
    }
  });

  it("of 1 TiB is read by tar", () => {
    const input = encodeTarHeader({ name: "state.bin", bytes: 2 ** 40 }, NOW_MS);
    expect(spawnSync("tar", ["-tvf", "-"], { input, encoding: "utf8" }).stdout).toContain(` ${2 ** 40} `);
  });
});
