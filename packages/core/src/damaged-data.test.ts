import { present } from "@strongroom/runtime";
import { kvFactory } from "@strongroom/secrets";
import { KEY_KIND, runTransaction } from "@strongroom/storage";
import { TestNode, wireCode } from "@strongroom/system/testing";
import { expect, it } from "vitest";

it("returns 503 for a read of a damaged row, and starts a check of all rows", async () => {
  const node = new TestNode([kvFactory]);
  await node.initialize();
  await node.call("update", "sys/mounts/secret", { body: { type: "kv", options: { version: "2" } } });
  const changed: Uint8Array[] = [];
  const stop = node.store.onInvalidation((event) => {
    if (event.type === "keys") changed.push(...event.keys.filter((key) => key[0] === KEY_KIND.barrier));
  });
  await node.call("update", "secret/data/a", { body: { data: { a: "1" } } });
  stop();
  const options = { mode: "write", deadlineMs: node.store.clock.monotonicMs() + 1_000 } as const;
  await runTransaction(
    node.store,
    (tx) => {
      for (const key of changed) {
        const { term, value } = present(tx.get(key), "it was written");
        tx.put(key, term, value.with(-1, (value.at(-1) ?? 0) ^ 1));
      }
    },
    options,
  );
  expect(await wireCode(node.call("read", "secret/data/a"))).toMatch(/^data_damaged: .*another node/);
  expect(node.cluster.calls).toEqual(["damage met"]);
});
