/** The accessors and IDs that clients, policies and certificates name. The copier gives them to new objects. */
import { mountPathOf } from "../move/inventory.ts";
import type { Carrier } from "./carrier.ts";

export const ID_CARRIER: Carrier = {
  // Each namespace has this mount.
  understands: { identity: [] },
  after: "secrets",
  async carry(_mounts, { ends, copier, plans, tally }) {
    for (const item of ends.from.items.values()) {
      if (!item.kind.takesId || !item.selected || item.body["type"] === "token") continue;
      const isMount = item.kind.stage === "mount";
      const [counts, what] = [
        tally({ path: isMount ? mountPathOf(item) : item.mount }),
        isMount ? "accessors" : `IDs of ${item.kind.what}`,
      ];
      const found = copier.found(item);
      if (found === undefined) {
        if (plans && copier.results.get(item.path)?.state === "new") counts.copied(what);
      } else if (found.id === item.id) counts.proven(what);
      // Clients send the ID of an MFA method, and certificates have that of their issuer in URLs.
      else if (isMount || item.kind.stage === "alias")
        counts.left(what, "the object was here before with another one, and references to it are translated");
      else
        counts.gap(
          what,
          item.path,
          "an earlier import has given it another ID, so a client or a certificate that names it fails",
        );
    }
  },
};
