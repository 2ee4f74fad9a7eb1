/** The salts of the source's audit devices. With them, `sys/audit-hash` finds a value in the source's records. */
import { put } from "../import/kind.ts";
import { entriesOf } from "../snapshot/mounts.ts";
import { eachMount, type RowImporter } from "./row-importer.ts";

const WHAT = "audit salts";

export const AUDIT_ROWS: RowImporter = {
  understands: { system: [] },
  after: "secrets",
  copy: eachMount(WHAT, async ({ namespace: { rows } }, { root, plans }, tally) => {
    const devices = ["core/audit", "core/local-audit"].flatMap((table) => entriesOf(rows, table));
    const paths = new Map(devices.map((device) => [`${device.text("uuid")}/salt`, device.text("path")]));
    for (const row of rows.folder("audit/").all()) {
      // The salt of a device outlives it, and so may its records.
      const device = paths.get(row.path) ?? "disabled";
      if (!plans) await put(root, "sys/move/audit-salt", { device, salt: row.text() });
      tally.copied(WHAT);
    }
  }),
};
