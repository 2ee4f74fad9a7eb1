/**
 * Imports what clients hold: secret IDs, tokens with their cubbyholes, and leases. Each kind has a file of its own. They are
 * one importer because their order matters, and because all must end here even if the source has disabled their last mount.
 */
import { CATALOGUE } from "@strongroom/catalogue";
import { nodeClock } from "@strongroom/runtime/node";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { noteBatchTokens } from "./batch-tokens.ts";
import { copyCubbyholes } from "./cubbyholes.ts";
import { copyLeases, readLeases } from "./leases.ts";
import { Ledger } from "./ledger.ts";
import { PLUGIN_TYPES } from "./plugin-rows.ts";
import type { RowContext, RowImporter } from "./row-importer.ts";
import { copySecretIds } from "./secret-ids.ts";
import type { Tally } from "./tally.ts";
import { TokenCheck } from "./token-check.ts";
import { decideTokens, MountFinder } from "./token-decisions.ts";
import { copyTokens } from "./tokens.ts";

export const CREDENTIALS: RowImporter = {
  understands: {
    // `-only` may select any mount with tokens or leases by itself.
    ...Object.fromEntries(CATALOGUE.map(({ category, type }) => [category === "auth" ? `auth/${type}` : type, []])),
    ...Object.fromEntries(PLUGIN_TYPES.map((type) => [type, []])),
    "auth/token": ["id/", "accessor/", "parent/", "roles/", "salt"],
    "auth/approle": ["secret_id/", "secret_id_local/", "accessor/", "accessor_local/"],
    system: ["expire/"],
    cubbyhole: [""],
    ssh: ["otp/", "salt"],
  },
  after: "secrets",
  async copy(mounts, context) {
    const store = context.snapshot.mounts.find(({ type }) => type === "auth/token") ?? (mounts[0] as SnapshotMount);
    const tally = context.tally(store);
    await tally.attempt("tokens", store.path, () => copyAll(context, tally));
  },
};

/** `tally` gets what the destination could not end. */
async function copyAll(rows: RowContext, tally: Tally): Promise<void> {
  const [mounts, tokenCheck] = [new MountFinder(rows), new TokenCheck(rows)];
  const context = { ...rows, mounts, tokenCheck, nowMs: nodeClock.wallMs() };
  const [secretIds, tokens, values, leased] = await Promise.all([
    Ledger.read(context, "secret-ids"),
    Ledger.read(context, "tokens"),
    Ledger.read(context, "cubbyholes"),
    Ledger.read(context, "leases"),
  ]);
  await copySecretIds(context, secretIds);
  await secretIds.endRest(tally, "secret IDs");

  const byId = await decideTokens(context);
  const decisions = [...byId.values()];
  await copyTokens(context, tokens, decisions);
  await copyCubbyholes(context, values, decisions);
  await values.endRest(tally, "values of cubbyholes");

  const leases = readLeases(context, leased);
  await leased.endRest(tally, "leases");
  await copyLeases(context, leased, leases, byId);

  // A token takes along its children and leases, which the source may have given to another. So it goes after all that it has.
  const depths = new Map(decisions.map(({ token, depth }) => [token.name, depth]));
  await tokens.endRest(tally, "tokens", (name) => -(depths.get(name) ?? -1));
  noteBatchTokens(context);
}
