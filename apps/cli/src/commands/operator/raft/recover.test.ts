import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { encodeReplicaState, REPLICA_STATE_KEY, SnapshotSource } from "@strongroom/cluster";
import { EMPTY_CONF_STATE, toIndex, toNodeId, toTerm } from "@strongroom/raft";
import { MemoryTable } from "@strongroom/storage/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { run } from "../../../testing/harness.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "strongroom-survivors-"));
  return () => {
    rmSync(folder, { recursive: true });
    // The command sets a private one.
    process.umask(0o022);
  };
});

/** Writes the snapshot of a stopped node, in a cluster whose voters are the nodes 1 to 3. */
async function survivor(node: number, { term = 4, index = 100, cluster = 0 } = {}): Promise<string> {
  const value = encodeReplicaState({
    appliedIndex: toIndex(index),
    appliedTerm: toTerm(term),
    logTimeMs: Date.UTC(2030, 0, 1),
    chain: new Uint8Array(32),
    digest: new Uint8Array(32),
    epochRevision: { index: 0, position: 0 },
    confState: { ...EMPTY_CONF_STATE, voters: [1, 2, 3].map(toNodeId) },
  });
  const table = new MemoryTable();
  await table.write([{ type: "put", key: REPLICA_STATE_KEY, value }]);
  const origin = { clusterId: new Uint8Array(16).fill(cluster), nodeId: toNodeId(node) };
  const bytes = await buffer(new SnapshotSource(table.snapshot(), origin).stream());
  writeFileSync(join(folder, `${node}.snap`), bytes);
  return join(folder, `${node}.snap`);
}

async function recover(...words: string[]) {
  const { code, out, err } = await run(["operator", "raft", "recover", ...words]);
  return { code, out: out.replaceAll(`${folder}/`, ""), err: err.replaceAll(`${folder}/`, "") };
}

describe("operator raft recover", () => {
  it("prefers the later term to the higher index, and knows that two of three voters lose nothing", async () => {
    const files = [await survivor(1, { index: 120, term: 3 }), await survivor(2), await survivor(4, { index: 90 })];
    const { code, out } = await recover("-format=json", ...files);
    expect([code, JSON.parse(out)]).toMatchObject([
      0,
      {
        best: "2.snap",
        may_lose_writes: false,
        survivors: [
          { name: "2", voter: true, entries_behind: 0 },
          { name: "4", voter: false, entries_behind: 10 },
          { name: "1", voter: true, entries_behind: 0 },
        ],
      },
    ]);
  });

  it("says what one voter may lose, names an unusable survivor, and creates nothing", async () => {
    writeFileSync(join(folder, "torn.snap"), "torn");
    const files = [await survivor(1), await survivor(4), join(folder, "torn.snap")];
    expect((await recover(...files)).out.split("\n").slice(4)).toMatchInlineSnapshot(`
      [
        "torn.snap is unusable: This is not a Strongroom snapshot.",
        "",
        "The most advanced survivor is 1.snap.",
        "Writes after index 100 (2030-01-01T00:00:00.000Z) may be lost, including acknowledged revocations and rotations. The last entries may include writes whose clients got no response.",
        "Nothing was created. Add -in-place or -data-dir=DIR to make a new cluster of it.",
        "",
      ]
    `);
    expect(await recover(`-data-dir=${folder}/new`, ...files)).toEqual({
      code: 1,
      out: "",
      err: expect.stringMatching(/^torn.snap is unusable: .*\nIt may be the most advanced one/),
    });
    expect(readdirSync(folder).sort()).toEqual(["1.snap", "4.snap", "torn.snap"]);
  });

  it("refuses survivors of different clusters, none that is usable, and an unclear target", async () => {
    const [file, foreign] = [await survivor(1), await survivor(2, { cluster: 1 })];
    const lines = [
      [file, foreign],
      [join(folder, "missing")],
      ["-in-place", file],
      ["-in-place", "-data-dir=new", file],
    ];
    const results = [];
    for (const words of lines) results.push(await recover(...words));
    expect(results.map(({ code, err }) => [code, err.split("\n").at(-2)])).toEqual([
      [1, "These nodes belong to different clusters. Name only the survivors of one."],
      [1, "No survivor is usable. Restore a backup."],
      [1, "With -in-place, the first SURVIVOR must be a data directory."],
      [1, "Give either -data-dir or -in-place."],
    ]);
  });
});

describe("the place of a snapshot", () => {
  const snapshot = (...words: string[]) => run(["operator", "raft", "snapshot", ...words]);

  it("is refused if it is a folder without backups, or no folder", async () => {
    const empty = join(folder, "empty");
    mkdirSync(empty);
    expect(await snapshot("list", empty)).toEqual({ code: 0, out: "There is no scheduled backup.\n", err: "" });
    expect((await snapshot("inspect", empty)).err).toBe(`There is no scheduled backup at file://${empty}.\n`);
    expect((await snapshot("list", await survivor(1))).err).toContain("is neither a folder nor an s3:// address.");
    for (const words of [[], ["-auto-snapshot-name=daily", empty]])
      expect((await snapshot("list", ...words)).err).toBe(
        "Give either a folder, or a schedule with -auto-snapshot-name.\n",
      );
  });
});
