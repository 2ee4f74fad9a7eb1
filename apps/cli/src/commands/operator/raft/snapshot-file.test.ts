import { execFileSync, spawn } from "node:child_process";
import { lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { encodeReplicaState, proposerKey, REPLICA_STATE_KEY, SnapshotSource } from "@strongroom/cluster";
import { EMPTY_CONF_STATE, toIndex, toNodeId, toTerm } from "@strongroom/raft";
import { concatBytes } from "@strongroom/runtime";
import { MemoryTable } from "@strongroom/storage/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Harness, startHarness } from "../../../testing/harness.ts";

let harness: Harness;
let directory: string;
let snapshot: Buffer;

beforeAll(async () => {
  snapshot = await snapshotOf(0);
  harness = await startHarness();
});
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-save-"));
  harness.routes = { "GET /v1/sys/storage/raft/snapshot": [200, snapshot] };
  return () => rmSync(directory, { recursive: true });
});
afterAll(() => harness.close());

const save = (file: string, options = {}) => harness.run(["operator", "raft", "snapshot", "save", file], options);
const at = (name: string) => join(directory, name);

/** Builds a snapshot with a state of this size, in rows that no digest covers. */
async function snapshotOf(mebibytes: number): Promise<Buffer> {
  const value = encodeReplicaState({
    appliedIndex: toIndex(100),
    appliedTerm: toTerm(4),
    logTimeMs: 1_700_000_000_000,
    chain: new Uint8Array(32),
    digest: new Uint8Array(32),
    epochRevision: { index: 0, position: 0 },
    confState: { ...EMPTY_CONF_STATE, voters: [toNodeId(1)] },
  });
  const table = new MemoryTable();
  await table.write([{ type: "put", key: REPLICA_STATE_KEY, value }]);
  for (let incarnation = 1; incarnation <= mebibytes; incarnation++) {
    await table.write([
      { type: "put", key: proposerKey({ node: 1, incarnation }), value: new Uint8Array(1024 * 1024) },
    ]);
  }
  const parts: Uint8Array[] = [];
  const source = new SnapshotSource(table.snapshot(), { clusterId: new Uint8Array(16), nodeId: toNodeId(1) });
  for await (const part of source.stream()) parts.push(part);
  return Buffer.from(concatBytes(parts));
}

describe("operator raft snapshot save", () => {
  it("writes to the target of a link, whether or not it exists", async () => {
    symlinkSync("dated.snap", at("latest.snap"));
    for (const old of [undefined, "old"]) {
      if (old !== undefined) writeFileSync(at("dated.snap"), old);
      expect(await save(at("latest.snap"))).toMatchObject({ code: 0, out: expect.stringContaining("Saved:") });
      expect(lstatSync(at("latest.snap")).isSymbolicLink()).toBe(true);
      expect(readFileSync(at("dated.snap"))).toEqual(snapshot);
    }
    expect(readdirSync(directory).sort()).toEqual(["dated.snap", "latest.snap"]);
  });

  it("writes to a pipe", async () => {
    execFileSync("mkfifo", [at("pipe")]);
    const [{ code }, read] = await Promise.all([save(at("pipe")), readFile(at("pipe"))]);
    expect([code, read, lstatSync(at("pipe")).isFIFO()]).toEqual([0, snapshot, true]);
  });

  it("writes only the snapshot to standard output, and never to a terminal", async () => {
    const { code, out, err } = await save("-");
    expect([code, Buffer.from(out, "latin1"), err]).toEqual([0, snapshot, ""]);
    expect(await save("-", { interactive: true })).toMatchObject({ code: 1, out: "" });
  });

  it("fails if the data is damaged, and keeps the old file", async () => {
    harness.routes = { "GET /v1/sys/storage/raft/snapshot": [200, snapshot.subarray(0, -1)] };
    writeFileSync(at("backup.snap"), "old");
    expect((await save(at("backup.snap"))).code).toBe(1);
    expect([readdirSync(directory), readFileSync(at("backup.snap"), "utf8")]).toEqual([["backup.snap"], "old"]);
    expect((await save("-")).code).toBe(1);
  });

  it("waits for a slow reader, however long the server sends nothing meanwhile", async () => {
    const large = await snapshotOf(16);
    harness.routes = { "GET /v1/sys/storage/raft/snapshot": [200, large] };
    execFileSync("mkfifo", [at("pipe")]);
    const reader = spawn("sh", ["-c", 'exec < "$0"; sleep 2; wc -c', at("pipe")]);
    const counted = text(reader.stdout);
    const { code, err } = await save(at("pipe"), { environment: { VAULT_CLIENT_TIMEOUT: "1" } });
    expect([code, err, Number(await counted)]).toEqual([0, "", large.length]);
  });

  it("names the server if its response is incomplete", async () => {
    const server = createServer((_request, response) => {
      response.writeHead(200, { "Content-Length": snapshot.length });
      response.write(snapshot.subarray(0, 20), () => response.destroy());
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { code, err } = await save(at("backup.snap"), { environment: { VAULT_ADDR: address } });
    server.close();
    expect([code, err]).toEqual([2, expect.stringContaining(`The response of ${address} ended early`)]);
    expect(readdirSync(directory)).toEqual([]);
  });
});
