/**
 * The catalog of plugins with a pin, and a mount and a connection that use it. They come with a move, which starts no program
 * before its cut-over, so any file stands for the program.
 */
import { hash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { restore } from "./trash-data.ts";
import type { Writer } from "./writer.ts";

const PROGRAM = "a program";
const REGISTRATION = { command: "program", sha256: hash("sha256", PROGRAM), args: ["-quiet"], env: ["KEY=value"] };
const [BADGES, PIN] = ["sys/plugins/catalog/secret/badges", "sys/plugins/pins/secret/badges"];
const BACKEND_UUID = "6f1c2a9e-3b7d-4c58-9a10-2e4d6b8f0a13";

export async function storePluginData(
  writer: Writer,
  { namespace, move }: { readonly namespace: string; readonly move: string },
): Promise<void> {
  const { pluginDirectory } = writer.cluster;
  mkdirSync(pluginDirectory, { mode: 0o755 });
  writeFileSync(join(pluginDirectory, REGISTRATION.command), PROGRAM, { mode: 0o755 });
  for (const version of ["v0.9.0", "v1.0.0", "v1.1.0"]) await writer.call(BADGES, { ...REGISTRATION, version });
  const dropped = { path: `${BADGES}?version=v0.9.0` };
  await writer.delete(dropped.path);

  const mount = `${namespace}sys/mounts/badges`;
  await writer.store([
    ["sys/plugins/catalog/database/vendor", REGISTRATION],
    [mount, { type: "badges", plugin_version: "v1.0.0", imported_backend_uuid: BACKEND_UUID }],
    [PIN, { version: "v1.1.0" }],
    [`${namespace}sys/mounts/database`, { type: "database" }],
    [
      `${namespace}database/config/vendor`,
      { plugin_name: "vendor", wallet: "w", verify_connection: false, imported_move: move },
    ],
  ]);
  const row = { name: "row", digest: "1", mount: "badges/", backend_uuid: BACKEND_UUID, key: "a//b", value: "AP8=" };
  await writer.call(`${namespace}sys/move/plugin-rows`, { snapshot_index: 1, items: [row] });

  const ledger = { path: `${namespace}sys/move/ledger`, body: { kind: "plugin-rows" } };
  writer.keep(`${BADGES}?version=v1.0.0`, "sys/plugins/pins");
  writer.expect(
    "lasting",
    { ...dropped, status: 404 },
    { path: "sys/plugins/catalog", returns: { data: { secret: ["badges"], database: ["vendor"] } } },
    { path: `${namespace}badges/any`, status: 503, mentions: "cut-over" },
    { ...ledger, mentions: '["row","1"]' },
  );
  writer.expect(
    "once",
    restore(BADGES),
    { ...dropped, returns: { data: { sha256: REGISTRATION.sha256, args: REGISTRATION.args } } },
    { path: `${BADGES}?version=v1.1.0`, method: "DELETE", status: 400, mentions: "pin" },
    { path: `${namespace}sys/move/end`, body: { snapshot_index: 2, kind: "plugin-rows", names: ["row"] } },
    { ...ledger, mentions: '"entries":[]' },
  );
}
