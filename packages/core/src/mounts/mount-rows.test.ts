import { kvFactory } from "@strongroom/secrets";
import { KEY_KIND, runTransaction, type Transaction } from "@strongroom/storage";
import { TestNode } from "@strongroom/system/testing";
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
  it("contain every change, which rewrites only the part of its mount", async () => {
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
    const paths = Array.from({ length: 20 }, (_, i) => `race-${i}`);
    await Promise.all(paths.map((at) => node.call("update", `sys/mounts/${at}`, { body: { type: "kv" } })));
    expect((await stored()).mounts.map(({ path }) => path).toSorted()).toEqual(paths.map((at) => `${at}/`).toSorted());
  });
});
