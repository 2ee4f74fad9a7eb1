/** Cluster version 9 and delivery: references, the maximum age of secrets, reports of consumers and rollouts. */
import { partialDeepStrictEqual, strictEqual } from "node:assert";
import { randomUUID } from "node:crypto";
import { eventually } from "@strongroom/runtime/testing";
import type { Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

const READS = ["apps/config", "apps/references/web", "sys/consumers/apps/cache", "sys/rollouts"];
const FOLLOW_TIMEOUT_MS = 60_000;

export async function storeDeliveryData({ call, readAll }: Api): Promise<StoredData> {
  await call(0, "sys/mounts/apps", { type: "kv-v2" });
  await call(0, "apps/config", { max_age: "720h" });
  await call(0, "apps/data/db", { data: { password: "first" } });
  await call(0, "apps/references/web", { keys: { url: "db://app:{{apps/db#password|url}}@db1" } });
  await call(0, "apps/data/cache", { data: { password: "first" } });
  await call(0, "sys/consumer-reports", {
    host: "a",
    instance: "1",
    secrets: [{ path: "apps/data/cache", version: 1 }],
  });

  const instance = (host: string) => ({ group: "web", host, instance: "1", turn: `turn-${host}`, timeout: "1h" });
  const take = async (node: number, host: string) => (await call(node, "sys/rollouts/take", instance(host))).data;
  await call(0, "sys/rollouts/join", instance("a"));
  strictEqual((await take(0, "a"))["state"], "granted");
  const before = await readAll(0, READS);

  return {
    async verify(node) {
      partialDeepStrictEqual(await readAll(node, READS), before);
      strictEqual((await take(node, "b"))["state"], "waiting");
      const password = randomUUID();
      await call(node, "apps/data/db", { data: { password } });
      const url = `db://app:${password}@db1`;
      await eventually(
        async () => partialDeepStrictEqual((await call(node, "apps/data/web")).data, { data: { url } }),
        {
          timeoutMs: FOLLOW_TIMEOUT_MS,
        },
      );
    },
    async consume(node) {
      await call(node, "sys/rollouts/finish", { ...instance("a"), result: "healthy" });
      strictEqual((await take(node, "b"))["state"], "granted");
    },
  };
}
