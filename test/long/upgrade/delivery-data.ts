/** References, the maximum age of secrets, reports of consumers and rollouts. */
import { strictEqual } from "node:assert";
import type { Writer } from "./writer.ts";

const instance = (host: string) => ({ group: "web", host, instance: "1", turn: `turn-${host}`, timeout: "1h" });

export async function storeDeliveryData(writer: Writer): Promise<void> {
  await writer.call("sys/mounts/apps", { type: "kv-v2" });
  await writer.store([["apps/config", { max_age: "720h" }]]);
  await writer.call("apps/data/db", { data: { password: "first" } });
  await writer.store([["apps/references/web", { keys: { url: "db://app:{{apps/db#password|url}}@db1" } }]]);
  for (const password of ["second", "third"]) {
    writer.expect(
      "lasting",
      { path: "apps/data/db", body: { data: { password } } },
      { path: "apps/data/web", returns: { data: { data: { url: `db://app:${password}@db1` } } }, waits: true },
    );
  }

  await writer.call("apps/data/cache", { data: { password: "first" } });
  const secrets = [{ path: "apps/data/cache", version: 1 }];
  await writer.call("sys/consumer-reports", { host: "a", instance: "1", secrets });

  await writer.call("sys/rollouts/join", instance("a"));
  strictEqual((await writer.call("sys/rollouts/take", instance("a"))).data["state"], "granted");
  const takeNext = (state: string) => ({
    path: "sys/rollouts/take",
    body: instance("b"),
    returns: { data: { state } },
  });
  writer.keep("sys/consumers/apps/cache", "sys/rollouts");
  writer.expect("lasting", takeNext("waiting"));
  writer.expect(
    "once",
    { path: "sys/rollouts/finish", body: { ...instance("a"), result: "healthy" } },
    takeNext("granted"),
  );
}
