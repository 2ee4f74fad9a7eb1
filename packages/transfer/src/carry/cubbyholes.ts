/** Carries the cubbyholes of the tokens that are here, and with them the wrapped responses. */
import { createHash } from "node:crypto";
import { RowError } from "../snapshot/errors.ts";
import type { Row } from "../snapshot/folder.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import type { CarryContext } from "./carrier.ts";
import { count, digestOf, type Ledger, type Moved } from "./ledger.ts";
import type { OldToken } from "./old-tokens.ts";
import { type Fate, UNSELECTED } from "./token-fates.ts";

const WHAT = "values";

export async function carryCubbyholes(context: CarryContext, ledger: Ledger, fates: readonly Fate[]): Promise<void> {
  const byNamespace = Map.groupBy(fates, ({ token }) => token.store.namespace);
  for (const mount of context.snapshot.mounts.filter(({ type }) => type === "cubbyhole")) {
    if (mount.rows.all().next().done) continue;
    const tally = context.tally(mount);
    const owners = new Map(byNamespace.get(mount.namespace)?.map((fate) => [folderOf(mount, fate.token), fate]));
    function* items(): Generator<Moved & { readonly owner: string }> {
      for (const row of mount.rows.all()) {
        const slash = row.path.indexOf("/");
        const [owner, path] = [owners.get(row.path.slice(0, slash)), row.path.slice(slash + 1)];
        const name = `${owner?.token.name}/${path}`;
        if (owner?.reason === UNSELECTED) ledger.keep(name);
        else if (owner?.outcome !== "here") tally.left(WHAT, "their token does not move");
        else {
          const { token } = owner;
          try {
            const body = {
              token: token.name,
              path,
              value: token.kind === "wrapping" && path === "wrapinfo" ? wrapInfo(row) : row.text(),
            };
            // The hash of the token is a salt, so that the digest does not confirm a guess of the value.
            yield {
              owner: token.name,
              name,
              namespace: mount.namespace.path,
              digest: digestOf(token.hash, body),
              body: () => body,
            };
          } catch (error) {
            if (!(error instanceof RowError)) throw error;
            tally.gap(WHAT, token.name, `a row was not understood: ${error.message}`);
          }
        }
      }
    }
    await ledger.put(items(), ({ owner }, outcome) => count(tally, WHAT, owner, outcome));
  }
}

function folderOf(mount: SnapshotMount, { cubbyhole, hash }: OldToken): string {
  return cubbyhole || createHash("sha1").update(mount.entry.text("uuid")).update(hash).digest("hex");
}

/** Vault stores the lifetime in nanoseconds, and no accessor of what is wrapped. */
function wrapInfo(row: Row): string {
  const info = row.json();
  return JSON.stringify({
    creation_path: info.text("creation_path"),
    creation_time: info.text("creation_time"),
    creation_ttl: info.seconds("creation_ttl"),
    wrapped_accessor: "",
  });
}
