import { READ_LEASES_KEY } from "@strongroom/storage";
import { beforeEach, describe, expect, it } from "vitest";
import { bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const PATH = "sys/storage/raft/read-leases";

let node: TestNode;

beforeEach(async () => {
  node = new TestNode([]);
  await node.initialize();
});

const set = (enabled: unknown) => node.call("update", PATH, { body: { enabled } });
const status = async () => bodyOf(await node.call("read", PATH));

function rowIndex(): number | undefined {
  const snapshot = node.store.localSnapshot();
  const index = snapshot.get(READ_LEASES_KEY)?.revision.index;
  snapshot.release();
  return index;
}

describe("the setting of read leases", () => {
  it("is off by default", async () => {
    expect(await status()).toEqual({ enabled: false, holders: [] });
    await set(false);
    expect(rowIndex()).toBeUndefined();
  });

  it("is turned on and off, and names the holders that the leader knows", async () => {
    await set(true);
    const index = rowIndex();
    await set(true);
    expect(rowIndex()).toBe(index);
    node.cluster.summary = { ...node.cluster.summary, readLeases: { holders: [1] } };
    expect(await status()).toEqual({ enabled: true, holders: ["node-1"] });
    await set(false);
    expect([await status(), rowIndex()]).toEqual([{ enabled: false, holders: [] }, undefined]);
  });

  it("needs a value and a token", async () => {
    await expect(set(undefined)).rejects.toThrow("enabled is required");
    await expect(set("perhaps")).rejects.toThrow("enabled");
    expect(await wireCode(node.call("update", PATH, { token: null, body: { enabled: true } }))).toMatch(
      /^permission_denied/,
    );
    expect(rowIndex()).toBeUndefined();
  });
});
