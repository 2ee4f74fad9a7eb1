import { pipeline } from "node:stream/promises";
import type { NodeId } from "@strongroom/raft";
import { type LogFields, NO_BYTES, silentLogger } from "@strongroom/runtime";
import { eventually } from "@strongroom/runtime/testing";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import { afterEach, describe, expect, it } from "vitest";
import { heartbeat } from "./testing/messages.ts";
import { playMember, statusSupporting } from "./testing/played-member.ts";
import { acquaint, TestNodes } from "./testing/tls-nodes.ts";

const A = 1 as NodeId;
const B = 2 as NodeId;
const PREVIOUS = statusSupporting(PREVIOUS_RELEASE.clusterVersion);
const TOO_OLD = statusSupporting(PREVIOUS_RELEASE.clusterVersion - 1);
const CALL = { timeoutMs: 5_000 };

let nodes: TestNodes;
afterEach(() => nodes.close());

/** Node A, which sends to a real B. B's own messages come from `played`, while its calls and snapshots are real. */
async function setUp() {
  const errors: LogFields[] = [];
  const snapshots: NodeId[] = [];
  const reports: (readonly NodeId[])[] = [];
  nodes = new TestNodes({
    logger: { ...silentLogger, error: (message, fields) => errors.push({ message, ...fields }) },
    onOlderMembers: (ids) => reports.push(ids),
  });
  const a = await nodes.start(nodes.identity(A), { onSnapshotStream: (from) => void snapshots.push(from) });
  // Its link has one chance to connect, and so does not replace the played connection.
  const b = await nodes.start(nodes.identity(B), {}, { timing: { minBackoffMs: 600_000, maxBackoffMs: 600_000 } });
  for (const { transport } of [a, b]) transport.serve("echo", async (payload) => payload);
  acquaint([a, b]);
  await eventually(() => expect([a.up, b.up]).toEqual([[B], [A]]));
  const played = await playMember(b.identity, { id: A, address: a.transport.address });
  const received = () => a.received.map(({ message }) => message);
  return { a, b, played, received, errors, reports, snapshots };
}

describe("a member of the previous release", () => {
  it("is heard from the frame with its first report on", async () => {
    const { played, received, errors } = await setUp();
    await played.send([heartbeat(B, A, 1)]);
    expect(received()).toEqual([]);
    await played.send([heartbeat(B, A, 2), PREVIOUS]);
    await played.send([heartbeat(B, A, 3)]);
    expect([received(), errors]).toEqual([[heartbeat(B, A, 2), PREVIOUS, heartbeat(B, A, 3)], []]);
  });
});

describe("a member of a release before the previous one", () => {
  it("exchanges no message, call or snapshot with this node", async () => {
    const { a, b, played, received, snapshots } = await setUp();
    await played.send([heartbeat(B, A, 1), TOO_OLD]);
    await played.send([heartbeat(B, A, 2), PREVIOUS]);
    expect([received(), a.transport.send(B, [heartbeat(A, B, 1)])]).toEqual([[], false]);
    await expect(a.transport.call(B, "echo", NO_BYTES, CALL)).rejects.toThrow("node 2 runs a release before");
    await expect(b.transport.call(A, "echo", NO_BYTES, CALL)).rejects.toThrow("node 2 runs a release before");
    await expect(pipeline([Uint8Array.of(1)], a.transport.openSnapshotStream(B))).rejects.toThrow();
    const incoming = b.transport.openSnapshotStream(A).on("error", () => {});
    await eventually(() => expect(incoming.destroyed).toBe(true));
    expect(snapshots).toEqual([]);
  });

  it("is logged once with the steps, and reported while it is connected", async () => {
    const { played, errors, reports } = await setUp();
    for (let i = 0; i < 3; i++) await played.send([TOO_OLD]);
    expect(errors).toMatchObject([{ peer: B, remedy: expect.stringContaining("Stop all nodes") }]);
    expect(reports).toEqual([[B]]);
    played.close();
    await eventually(() => expect(reports).toEqual([[B], []]));
  });

  it("is admitted when it returns with this release, even before its old connection has ended", async () => {
    const { a, b, played, received, reports } = await setUp();
    await played.send([TOO_OLD]);
    const upgraded = await nodes.start(b.identity);
    upgraded.transport.setPeers([{ id: A, address: a.transport.address }]);
    await eventually(() => expect(upgraded.up).toEqual([A]));
    upgraded.transport.send(A, [heartbeat(B, A, 1)]);
    await eventually(() => expect(received()).toEqual([heartbeat(B, A, 1)]));
    expect([reports, a.transport.send(B, [heartbeat(A, B, 1)])]).toEqual([[[B], []], true]);
  });
});
