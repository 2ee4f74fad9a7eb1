/** Further settings, authors of deletions, healthy versions, and a token that an import has brought. */
import { storeMovedToken } from "./move-data.ts";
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
/** A cluster has one move at a time. From this version on, `storeMoveData` opens it. */
const REHEARSAL_VERSION = 13;

export async function storeSettingsData(writer: Writer, clusterVersion: number): Promise<void> {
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

  if (clusterVersion < REHEARSAL_VERSION) await storeMovedToken(writer);
}
