/** The other rows of cluster version 10: new settings, authors of deletions, healthy versions, and what a move has brought. */
import { partialDeepStrictEqual, strictEqual } from "node:assert";
import type { LocalCluster } from "@strongroom/cli";
import type { Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

const SETTINGS: readonly (readonly [string, object])[] = [
  ["auth/approle/role/labelled", { alias_metadata: { team: "shop" } }],
  ["sys/mounts/strict", { type: "pki" }],
  ["strict/roles/web", { allow_any_name: true, serial_number_source: "json" }],
  ["strict/config/crl", { max_crl_entries: 500 }],
  [
    "database/config/scheduled",
    {
      plugin_name: "postgresql-database-plugin",
      connection_url: "postgresql://{{username}}:{{password}}@127.0.0.1:1/shop",
      username: "admin",
      password: "first",
      verify_connection: false,
      rotation_period: "720h",
    },
  ],
];
const ROLLED_OUT = "secret/data/rolled-out";
const MOVED_TOKEN = "hvs.moved0000000000000000000";

export async function storeSettingsData({ send, call, readAll }: Api, cluster: LocalCluster): Promise<StoredData> {
  for (const [path, body] of SETTINGS) await call(0, path, body);
  await call(0, "secret/data/deleted", { data: { password: "first" } });
  await call(0, "secret/delete/deleted", { versions: [1] });

  const put = async () => {
    const { version, created_time: time } = (await call(0, ROLLED_OUT, { data: { password: "next" } })).data;
    return { group: "api", host: "a", instance: "1", path: ROLLED_OUT, version, time };
  };
  await call(0, "sys/rollouts/start", await put());
  const untried = await put();

  // The cluster stands in for the old server.
  await call(0, "sys/move", { source: "old/", addresses: [cluster.nodes[0]?.apiAddress] });
  const times = { issue_time: Date.now(), expire_time: Date.now() + 3_600_000, ttl: 3600, renewable: true };
  const token = { name: "moved", id: MOVED_TOKEN, accessor: "moved", path: "auth/token/create", policies: ["app"] };
  await call(0, "sys/move/tokens", { snapshot_index: 1, items: [{ ...token, ...times }] });

  const paths = [...SETTINGS.map(([path]) => path), "secret/metadata/deleted"];
  const before = await readAll(0, paths);

  return {
    async verify(node) {
      partialDeepStrictEqual(await readAll(node, paths), before);
      partialDeepStrictEqual((await call(node, "sys/rollouts/start", untried)).data, { healthy: { version: 1 } });
      await call(node, "secret/data/app", undefined, MOVED_TOKEN);
    },
    async consume(node) {
      await call(node, "sys/move/end", { snapshot_index: 2, kind: "tokens", names: ["moved"] });
      strictEqual((await send(node, "secret/data/app", undefined, MOVED_TOKEN)).status, 403);
    },
  };
}
