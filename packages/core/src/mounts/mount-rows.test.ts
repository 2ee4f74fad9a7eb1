import { kvFactory } from "@strongroom/secrets";
import { KEY_KIND, runTransaction, type Transaction } from "@strongroom/storage";
import { bodyOf, TestNode } from "@strongroom/system/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { type MountEntry, type MountTableState, PLAIN_MOUNT } from "./mount-entry.ts";
import { Mounts } from "./mounts.ts";

let node: TestNode;

beforeEach(async () => {
  // The sweep of closing mounts would change the table during the tests.
  node = new TestNode([kvFactory], { background: false });
  await node.initialize();
});

const write = <T>(body: (tx: Transaction) => T) =>
  runTransaction(node.store, body, { mode: "write", deadlineMs: 1000 });

/** As a worker that has just started reads it. */
const stored = async (): Promise<MountTableState> =>
  (await write((tx) => new Mounts(node.barrier, [kvFactory]).table(tx, "read").state)).result;

const allMembersUpgraded = (): void => {
  node.cluster.summary = { ...node.cluster.summary, clusterVersion: 4 };
};

const entry = (id: number, description = ""): MountEntry => ({
  ...PLAIN_MOUNT,
  path: `m${id}/`,
  type: "kv",
  uuid: `${id.toString(16).padStart(2, "0")}000000-0000-4000-8000-000000000000`,
  accessor: `kv_${id}`,
  description,
});

const sorted = (table: MountTableState) =>
  [table.mounts, table.closing, table.tuned].map((list) => list.toSorted((a, b) => (a.uuid < b.uuid ? -1 : 1)));

describe("the rows of the mount table", () => {
  it("are split once all members support that, and lose no mount", async () => {
    for (const at of ["a", "b", "c"]) await node.call("update", `sys/mounts/${at}`, { body: { type: "kv-v2" } });
    await node.call("delete", "sys/mounts/c");
    await node.call("update", "a/data/x", { body: { data: { n: 1 } } });
    const before = await stored();
    const rows = (await node.store.rows()).length;
    node.cluster.summary = { ...node.cluster.summary, clusterVersion: 3 };
    await node.core.background.run("mount-table-split");
    expect((await node.store.rows()).length).toBe(rows);
    allMembersUpgraded();
    await node.core.background.run("mount-table-split");
    expect((await node.store.rows()).length).toBeGreaterThan(rows);
    expect(sorted(await stored())).toEqual(sorted(before));
    await node.call("update", "sys/mounts/d", { body: { type: "kv-v2" } });
    expect(Object.keys(bodyOf(await node.call("read", "sys/mounts")) as object)).toEqual(
      expect.arrayContaining(["a/", "b/", "d/"]),
    );
    expect(bodyOf(await node.call("read", "a/data/x"))).toMatchObject({ data: { n: 1 } });
  });

  it("contain every change, which rewrites only the part of its mount", async () => {
    allMembersUpgraded();
    await node.core.background.run("mount-table-split");
    const mounts = new Mounts(node.barrier, [kvFactory]);
    node.store.onInvalidation((event) => mounts.onInvalidation(event));
    let model: MountTableState = await stored();
    const change = fc.record({
      id: fc.nat(255),
      list: fc.constantFrom("mounts" as const, "closing" as const, "tuned" as const),
      remove: fc.boolean(),
    });
    await fc.assert(
      fc.asyncProperty(fc.array(change, { maxLength: 10 }), async (changes) => {
        for (const [i, { id, list, remove }] of changes.entries()) {
          const changed = remove ? [] : [entry(id, `${i}`)];
          const apply = (table: MountTableState): MountTableState => ({
            ...table,
            [list]: [...table[list].filter(({ uuid }) => uuid !== entry(id).uuid), ...changed],
          });
          const { result } = await write((tx) => {
            mounts.change(tx, apply);
            return tx.draft().mutations.filter(({ key }) => key[0] !== KEY_KIND.epoch).length;
          });
          expect(result).toBeLessThanOrEqual(1);
          model = apply(model);
          expect(sorted((await write((tx) => mounts.table(tx, "read").state)).result)).toEqual(sorted(model));
        }
        expect(sorted(await stored())).toEqual(sorted(model));
      }),
      { numRuns: 30 },
    );
  });

  it("keep two simultaneous changes", async () => {
    allMembersUpgraded();
    await node.core.background.run("mount-table-split");
    const paths = Array.from({ length: 20 }, (_, i) => `race-${i}`);
    await Promise.all(paths.map((at) => node.call("update", `sys/mounts/${at}`, { body: { type: "kv" } })));
    expect((await stored()).mounts.map(({ path }) => path).toSorted()).toEqual(paths.map((at) => `${at}/`).toSorted());
  });
});
