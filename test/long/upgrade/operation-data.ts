/** The plan, an accepted condition, a leaver's name, a chosen secret ID and a named consumer. */
import { randomUUID } from "node:crypto";
import { ServerApi } from "@strongroom/cli";
import { eventually } from "@strongroom/runtime/testing";
import type { Writer } from "./writer.ts";

const CONSUMED = "secret/data/consumed";

export async function storeOperationData(writer: Writer): Promise<void> {
  await writer.store([["sys/plan", { voters: 5 }]]);
  await eventually(() => writer.call("sys/conditions/accept/voters_differ", { reason: "ordered", ttl: "24h" }));
  // A restore makes a new cluster, for which no acceptance holds.
  writer.expect("lasting", { path: "sys/conditions", mentions: "ordered", only: "directory", waits: true });
  writer.expect("once", { path: "sys/plan", body: { voters: 3 } });

  await writer.call("sys/auth/staff", { type: "userpass" });
  await writer.call("auth/staff/users/lea", { password: "known to lea" });
  const login = { path: "auth/staff/login/lea", body: { password: "known to lea" } };
  const leaver = (await writer.call(login.path, login.body)).auth.entity_id;
  await writer.call(`identity/entity/id/${leaver}`, { name: "lea" });
  await writer.call("sys/offboard/lea", {});
  await writer.delete(`identity/entity/id/${leaver}`);
  writer.expect("lasting", { ...login, status: 403 });

  const chosen = { role_id: "chosen", secret_id: randomUUID() };
  await writer.call("auth/approle/role/chosen", { role_id: chosen.role_id });
  await writer.call("auth/approle/role/chosen/custom-secret-id", { secret_id: chosen.secret_id });
  writer.expect("lasting", { path: "auth/approle/login", body: chosen });

  await writer.call(CONSUMED, { data: { password: "first" } });
  const consumer = new ServerApi({
    ...writer.cluster.local.connection(0),
    headers: [["Strongroom-Consumer", "a/1/1"]],
  });
  const secrets = [{ path: CONSUMED, version: 1 }];
  await consumer.post("sys/consumer-reports", { host: "a", instance: "1", process: "1", secrets });
  writer.keep("sys/consumers/secret/consumed");
  writer.expect("lasting", { path: "sys/consumers/secret/consumed", mentions: '"host":"a"' });
}
