/** The rows of cluster version 11: the plan, an accepted condition, a verified backup, a leaver's name and a named consumer. */
import { match, ok, partialDeepStrictEqual, strictEqual } from "node:assert";
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LocalCluster, ServerApi } from "@strongroom/cli";
import { eventually } from "@strongroom/runtime/testing";
import type { Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

const SCHEDULE = "sys/storage/raft/snapshot-auto/config/daily";
const STATUS = "sys/storage/raft/snapshot-auto/status/daily";
const CONSUMED = "secret/data/consumed";
const READS = ["sys/plan", SCHEDULE, "sys/consumers/secret/consumed"];
const WAIT = { timeoutMs: 60_000 };

export async function storeOperationData({ send, call, readAll }: Api, cluster: LocalCluster): Promise<StoredData> {
  const folder = await mkdtemp(join(tmpdir(), "strongroom-upgrade-backups-"));
  await call(0, SCHEDULE, { interval: "24h", retain: 2, storage_type: "local", path_prefix: folder });
  await eventually(async () => ok((await call(0, STATUS)).data["last_snapshot_url"]), WAIT);

  await call(0, "sys/plan", { voters: 5 });
  await eventually(() => call(0, "sys/conditions/accept/voters_differ", { reason: "ordered", ttl: "24h" }), WAIT);
  let isAccepted = true;

  await call(0, "sys/auth/staff", { type: "userpass" });
  await call(0, "auth/staff/users/lea", { password: "known to lea" });
  const logInLeaver = (node: number) => send(node, "auth/staff/login/lea", { password: "known to lea" });
  const leaver = (await logInLeaver(0)).auth.entity_id;
  await call(0, `identity/entity/id/${leaver}`, { name: "lea" });
  await call(0, "sys/offboard/lea", {});
  await cluster.request(0, { method: "DELETE", path: `identity/entity/id/${leaver}` });

  const chosen = { role_id: "chosen", secret_id: randomUUID() };
  await call(0, "auth/approle/role/chosen", { role_id: chosen.role_id });
  await call(0, "auth/approle/role/chosen/custom-secret-id", { secret_id: chosen.secret_id });

  await call(0, CONSUMED, { data: { password: "first" } });
  const consumer = new ServerApi({ ...cluster.connection(0), headers: [["Strongroom-Consumer", "a/1/1"]] });
  await consumer.send({
    method: "POST",
    path: "sys/consumer-reports",
    token: cluster.rootToken,
    body: JSON.stringify({ host: "a", instance: "1", process: "1", secrets: [{ path: CONSUMED, version: 1 }] }),
  });
  const before = await readAll(0, READS);
  match(JSON.stringify(before), /"host":"a"/);

  return {
    async verify(node) {
      partialDeepStrictEqual(await readAll(node, READS), before);
      ok(!(await call(node, SCHEDULE)).data["log_window"], "an earlier schedule archives no log");
      ok((await call(node, STATUS)).data["last_snapshot_url"]);
      strictEqual((await logInLeaver(node)).status, 403);
      await call(node, "auth/approle/login", chosen);
      if (isAccepted) match(JSON.stringify((await call(node, "sys/conditions")).data["accepted"]), /ordered/);
    },
    async consume(node) {
      await call(node, "sys/plan", { voters: 3 });
      // The restore that follows makes a new cluster, for which no acceptance holds.
      isAccepted = false;
    },
    close: () => rm(folder, { recursive: true, force: true }),
  };
}
