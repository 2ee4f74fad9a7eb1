/** Imports the cubbyholes of the tokens that are here, and with them the wrapped responses. */
import { createHash } from "node:crypto";
import { tryRow } from "../snapshot/errors.ts";
import type { Row } from "../snapshot/folder.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { count, digestOf, type Ledger, type Moved } from "./ledger.ts";
import type { OldToken } from "./old-tokens.ts";
import type { RowContext } from "./row-importer.ts";
import { type TokenDecision, UNSELECTED } from "./token-decisions.ts";

const WHAT = "values";

export async function copyCubbyholes(
  context: RowContext,
  ledger: Ledger,
  decisions: readonly TokenDecision[],
): Promise<void> {
  const byNamespace = Map.groupBy(decisions, ({ token }) => token.store.namespace);
  for (const mount of context.snapshot.mounts.filter(({ type }) => type === "cubbyhole")) {
    if (mount.rows.all().next().done) continue;
    const tally = context.tally(mount);
    const owners = new Map(
      byNamespace.get(mount.namespace)?.map((decision) => [folderOf(mount, decision.token), decision]),
    );
    function* items(): Generator<Moved & { readonly owner: string }> {
      for (const row of mount.rows.all()) {
        const slash = row.path.indexOf("/");
        const [owner, path] = [owners.get(row.path.slice(0, slash)), row.path.slice(slash + 1)];
        const name = `${owner?.token.name}/${path}`;
        if (owner?.reason === UNSELECTED) ledger.keep(name);
        else if (owner?.outcome !== "here") tally.left(WHAT, "their token does not move");
        else {
          const { token } = owner;
          const read = (): string => (token.kind === "wrapping" && path === "wrapinfo" ? wrapInfo(row) : row.text());
          const value = tryRow(read, (problem) => tally.gap(WHAT, token.name, problem));
          if (value === undefined) continue;
          const [body, namespace] = [{ token: token.name, path, value }, mount.namespace.path];
          // The hash of the token is a salt, so that the digest does not confirm a guess of the value.
          yield { owner: token.name, name, namespace, digest: digestOf(token.hash, body), body: () => body };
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
