/** Further settings, authors of deletions, healthy versions, and a token that an import has brought. */
import type { Writer, Writes } from "./writer.ts";

const SETTINGS: Writes = [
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

export async function storeSettingsData(writer: Writer): Promise<void> {
  await writer.store(SETTINGS);
  await writer.call("secret/data/deleted", { data: { password: "first" } });
  await writer.call("secret/delete/deleted", { versions: [1] });
  writer.keep("secret/metadata/deleted");

  const put = async () => {
    const { version, created_time: time } = (await writer.call(ROLLED_OUT, { data: { password: "next" } })).data;
    return { group: "api", host: "a", instance: "1", path: ROLLED_OUT, version, time };
  };
  await writer.call("sys/rollouts/start", await put());
  writer.expect("lasting", {
    path: "sys/rollouts/start",
    body: await put(),
    returns: { data: { healthy: { version: 1 } } },
  });

  // The cluster stands in for the old server.
  await writer.call("sys/move", { source: "old/", addresses: [writer.cluster.local.nodes[0]?.apiAddress] });
  const times = { issue_time: Date.now(), expire_time: Date.now() + 3_600_000, ttl: 3600, renewable: true };
  const token = { name: "moved", id: MOVED_TOKEN, accessor: "moved", path: "auth/token/create", policies: ["app"] };
  await writer.call("sys/move/tokens", { snapshot_index: 1, items: [{ ...token, ...times }] });
  const read = { path: "secret/data/app", token: MOVED_TOKEN };
  writer.expect("lasting", read);
  writer.expect(
    "once",
    { path: "sys/move/end", body: { snapshot_index: 2, kind: "tokens", names: ["moved"] } },
    { ...read, status: 403 },
  );
}
