/** Promises of docs/guarantees.md that core keeps, on a node whose state and caches both lag. */
import { kvFactory } from "@strongroom/secrets";
import { LaggingStore, type MemoryStore } from "@strongroom/storage/testing";
import { bodyOf, TestNode, wireCode } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";

interface TwoNodes {
  readonly node: TestNode;
  readonly other: TestNode;
  readonly behind: LaggingStore;
  readonly token: string;
}

/** Two nodes of one cluster, with a mount and a token that the second has in its caches. */
async function twoNodes(): Promise<TwoNodes> {
  const node = new TestNode([kvFactory]);
  await node.initialize();
  await node.call("update", "sys/mounts/secret", { body: { type: "kv", options: { version: "2" } } });
  const behind = new LaggingStore(node.store);
  const other = new TestNode([kvFactory], { seed: 2, store: behind as unknown as MemoryStore });
  await other.join(node);
  const token = node.rootToken;
  await other.call("update", "secret/data/a", { token, body: { data: { n: 1 } } });
  await other.call("read", "secret/data/a", { token });
  return { node, other, behind, token };
}

describe("a node that is behind", () => {
  it("writes nothing to a disabled mount that is still in its caches", async () => {
    const { node, other, behind, token } = await twoNodes();
    behind.fallBehind();
    await node.call("delete", "sys/mounts/secret");
    const body = { data: { late: true } };
    expect(await wireCode(other.call("update", "secret/data/new", { token, body }))).toMatch(/^unsupported_path/);
  });

  it("reads nothing from a disabled mount that is still in its caches", async () => {
    const { node, other, behind, token } = await twoNodes();
    behind.fallBehind();
    await node.call("delete", "sys/mounts/secret");
    expect(await wireCode(other.call("read", "secret/data/a", { token }))).toMatch(/^unsupported_path/);
  });

  it("reads the newest value, and does not accept an old version for check-and-set", async () => {
    const { node, other, behind, token } = await twoNodes();
    behind.fallBehind();
    await node.call("update", "secret/data/a", { body: { data: { n: 2 } } });
    expect(bodyOf(await other.call("read", "secret/data/a", { token }))).toMatchObject({ data: { n: 2 } });
    behind.fallBehind();
    await node.call("update", "secret/data/a", { body: { data: { n: 3 } } });
    const stale = { data: { n: 9 }, options: { cas: 2 } };
    expect(await wireCode(other.call("update", "secret/data/a", { token, body: stale }))).toMatch(/check-and-set/);
    const fresh = { data: { n: 9 }, options: { cas: 3 } };
    behind.fallBehind();
    expect(await wireCode(other.call("update", "secret/data/a", { token, body: fresh }))).toBe("ok");
  });

  it("includes writes on other nodes in its check-and-set", async () => {
    const { node, other, behind, token } = await twoNodes();
    const put = (n: number, cas: number): Promise<string> =>
      wireCode(other.call("update", "secret/data/a", { token, body: { data: { n }, options: { cas } } }));
    behind.fallBehind();
    await node.call("update", "secret/data/a", { body: { data: { n: 2 } } });
    // The lagging node's state says 1, which was correct before the write.
    expect(await put(3, 1)).toMatch(/^check_and_set_mismatch/);
    behind.fallBehind();
    await node.call("update", "secret/data/a", { body: { data: { n: 3 } } });
    expect(await put(4, 3)).toBe("ok");
    behind.fallBehind();
    await node.call("delete", "secret/metadata/a");
    expect(await put(1, 4)).toMatch(/^check_and_set_mismatch/);
    expect(await put(1, 0)).toBe("ok");
  });

  it("returns one whole version, no older than the request, in a race with ten writes and their pruning", async () => {
    const { node, other, behind, token } = await twoNodes();
    await node.call("update", "secret/metadata/a", { body: { max_versions: 3 } });
    const read = async (): Promise<{ readonly n: number; readonly version: number }> => {
      const { data, metadata } = bodyOf(await other.call("read", "secret/data/a", { token })) as {
        readonly data: { readonly n: number };
        readonly metadata: { readonly version: number };
      };
      return { n: data.n, version: metadata.version };
    };
    const write = (n: number) => node.call("update", "secret/data/a", { body: { data: { n } } });
    expect(await read()).toEqual({ n: 1, version: 1 });
    behind.fallBehind();
    for (let n = 2; n <= 11; n++) await write(n);
    expect(await read()).toEqual({ n: 11, version: 11 });
    for (let round = 0; round < 10; round++) {
      const acknowledged = 11 + 10 * round;
      behind.fallBehind();
      const reads = [read(), read()];
      for (let n = acknowledged + 1; n <= acknowledged + 10; n++) {
        await write(n);
        reads.push(read());
        if (n % 3 === 0) behind.fallBehind();
      }
      for (const [i, { n, version }] of (await Promise.all(reads)).entries()) {
        expect(n).toBe(version);
        // The i-th read after the first two started when that many writes were acknowledged.
        expect(version).toBeGreaterThanOrEqual(acknowledged + Math.max(0, i - 1));
      }
    }
  });
});
