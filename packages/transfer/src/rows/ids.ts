/** The accessors and IDs that clients, policies and certificates name. The copier gives them to new objects. */
import { mountPathOf } from "../import/inventory.ts";
import { command } from "../import/settings.ts";
import type { RowImporter } from "./row-importer.ts";

export const ID_ROWS: RowImporter = {
  // Each namespace has this mount.
  understands: { identity: [] },
  after: "secrets",
  async copy(_mounts, { run, copier, tally }) {
    for (const item of run.from.items.values()) {
      if (!item.kind.takesId || !item.selected || item.body["type"] === "token") continue;
      const isMount = item.kind.stage === "mount";
      const counts = tally({ path: isMount ? mountPathOf(item) : item.mount });
      const [what, found] = [isMount ? "accessors" : `IDs of ${item.kind.what}`, copier.found(item)];
      if (found === undefined) continue;
      const remedy = command("delete", item.kind.deletionPath?.(found) ?? found.path);
      if (found.id === item.id) counts.proven(what);
      // Clients send the ID of an MFA method, and certificates have that of their issuer in URLs.
      else if (isMount || item.kind.stage === "alias")
        counts.left(what, "the object was here before with another one, and references to it are translated");
      else counts.gap(what, item.path, `an earlier import has given it another ID. Import again after: ${remedy}`);
    }
  },
};
