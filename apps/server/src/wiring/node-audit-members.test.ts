import { once } from "node:events";
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Worker } from "node:worker_threads";
import { NodeAuditDisk, type SearchQuery } from "@strongroom/audit";
import { ClusterRequestError } from "@strongroom/cluster";
import { Budgets } from "@strongroom/core";
import { MetricsRegistry, present, SecretBytes, silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { raiseClusterVersion, runTransaction, VERSION_OF } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { NodeAuditMembers } from "./node-audit-members.ts";

type Parts = ConstructorParameters<typeof NodeAuditMembers>[0];
type Handler = Parameters<Parts["cluster"]["serve"]>[1];

const TEXTS = { path: "", client: "", requestId: "", since: "", until: "", after: "" };
const QUERY: SearchQuery = { ...TEXTS, addresses: [], operations: [], errors: false, limit: 10 };

/** Node 1 of a cluster whose node 2 runs a release without the method. */
async function twoMembers(timers: Parts["timers"] = nodeTimers) {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-audit-members-"));
  const sent: Uint8Array[] = [];
  const handlers: Handler[] = [];
  const answer = (payload: Uint8Array, nodeId: number) =>
    present(handlers[0], "the node serves the method")(payload, { nodeId, remoteAddress: "" });
  const cluster = {
    serve: (_method: string, handler: Handler) => void handlers.push(handler),
    status: async () => ({ members: [1, 2].map((nodeId) => ({ nodeId, name: `node-${nodeId}` })) }),
    async call(to: number, _method: string, payload: Uint8Array) {
      sent.push(payload);
      if (to === 2) throw new ClusterRequestError("unknown_method", "this node does not serve it");
      return answer(payload, 1);
    },
  } as unknown as Parts["cluster"];
  const barrier = { sealed: false, auditKey: () => new SecretBytes(new Uint8Array(32).fill(7)) };
  const store = new MemoryStore();
  const disk = new NodeAuditDisk(directory);
  const node = new NodeAuditMembers({
    cluster,
    nodeId: 1,
    index: 0,
    disk,
    barrier,
    budgets: new Budgets({ clock: nodeClock, timers: nodeTimers, metrics: new MetricsRegistry() }),
    store,
    clock: nodeClock,
    timers,
    logger: silentLogger,
  });
  onTestFinished(() => {
    node.close();
    rmSync(directory, { recursive: true });
  });
  const [own, old] = await node.list();
  return { own: present(own, "it is listed"), old: present(old, "it is listed"), node, sent, answer, disk, store };
}

describe("the audit streams of the members", { timeout: 60_000 }, () => {
  it("name a member that is still starting", async () => {
    const { own, old } = await twoMembers();
    expect(await own.search(QUERY)).toEqual({ requests: [], more: false, gaps: [], namesTokens: true });
    expect((await old.search(QUERY)).gaps).toMatchObject([
      { node: "node-2", kind: "unreachable", message: "it is still starting" },
    ]);
  });

  it("are searched on one thread, which ends when it is idle or the node closes", async () => {
    const [time, exits] = [new VirtualTime(), [] as Promise<unknown>[]];
    const note = (thread: Worker) => void exits.push(once(thread, "exit"));
    process.on("worker", note);
    onTestFinished(() => void process.off("worker", note));
    const { own, node } = await twoMembers(time);
    for (const pauseMs of [0, 9000, 9000, 10_000]) {
      time.advance(pauseMs);
      expect((await own.search(QUERY)).gaps).toEqual([]);
    }
    node.close();
    expect(await Promise.all(exits)).toHaveLength(2);
  });

  it("are indexed by a thread, and compressed once the cluster is upgraded, which hides no record", async () => {
    const time = new VirtualTime();
    const { own, disk, store } = await twoMembers(time);
    const [first, second] = ["000001-aaaaaaaa.000001.jsonl", "000001-aaaaaaaa.000002.jsonl"];
    const record = { time: "2030-01-01T00:00:00.000Z", type: "response", request: { id: "r", path: "s/db" }, seq: 1 };
    writeFileSync(join(disk.directory, first), `${JSON.stringify({ ...record, error: "x".repeat(300_000) })}\n`);
    writeFileSync(join(disk.directory, second), "");
    utimesSync(join(disk.directory, first), 1, 1);
    await vi.waitUntil(() => {
      time.advance(15_000);
      return disk.stat(`${first}.index`)?.bytes;
    }, 50_000);
    expect((await own.search({ ...QUERY, path: "s/db" })).requests).toMatchObject([{ request_id: "r" }]);
    expect(disk.stat(first)?.compressedBytes).toBeUndefined();
    const write = { mode: "write", deadlineMs: store.clock.monotonicMs() + 50_000 } as const;
    await runTransaction(store, (tx) => raiseClusterVersion(tx, VERSION_OF.compressedAudit), write);
    await vi.waitUntil(() => {
      time.advance(15_000);
      return disk.stat(first)?.compressedBytes;
    }, 50_000);
    expect((await own.search({ ...QUERY, path: "s/db" })).requests).toMatchObject([{ request_id: "r" }]);
  });

  it("are closed to a member without the keys, even if it repeats a call that it has received", async () => {
    const { old, sent, answer } = await twoMembers();
    await old.search(QUERY);
    for (const payload of [...sent, new Uint8Array(0), new Uint8Array(64)])
      await expect(answer(payload, 2)).rejects.toMatchObject({ code: "permission_denied" });
  });

  it("refuse the searches beyond those that may run and wait, but not an operator's for those of tenants", async () => {
    const { own, node } = await twoMembers();
    const searches = Array.from({ length: 19 }, () => own.search({ ...QUERY, tenant: { path: "t/", ids: ["t"] } }));
    const operators = own.search(QUERY);
    expect((await searches.at(-1))?.gaps).toMatchObject([
      { kind: "failed", message: expect.stringContaining("limits.audit_searches") },
    ]);
    expect((await operators).gaps).toEqual([]);
    node.close();
    await Promise.all(searches);
  });
});
