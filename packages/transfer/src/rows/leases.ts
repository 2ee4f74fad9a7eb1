/** Imports the leases of secrets. Those that have ended move too: the source may not have revoked them yet. */
import { createHash } from "node:crypto";
import type { Body } from "../import/kind.ts";
import { RowError } from "../snapshot/errors.ts";
import type { Row } from "../snapshot/folder.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";
import { count, digestOf, type Ledger, type Moved } from "./ledger.ts";
import { leaseTimes } from "./old-tokens.ts";
import { isOfPlugin } from "./plugin-rows.ts";
import type { CredentialContext, TokenDecision } from "./token-decisions.ts";

const WHAT = "leases";
const ENDED = "ended leases to revoke";
/** The `token_type` of a lease that a batch token has taken. */
const BATCH = 2;

interface OldLease {
  readonly name: string;
  readonly id: string;
  readonly mount: SnapshotMount;
  /** The row is read again when the lease is sent. */
  readonly read: () => StoredJson;
}

/**
 * Finds the leases whose credentials are still out, and has the ledger keep them. Call `endRest` before `copyLeases`, since
 * a new lease may be for an account whose earlier one has ended.
 */
export function readLeases(context: CredentialContext, ledger: Ledger): readonly OldLease[] {
  const found: OldLease[] = [];
  /** A check-in leaves the lease, so only the newest one of an account is its loan. */
  const loans = new Map<string, { readonly lease: OldLease; readonly issueMs: number }>();
  const spent = ({ mount }: OldLease): void =>
    context.tally(mount).left(WHAT, "their credential was redeemed or checked in");
  for (const system of context.snapshot.mounts.filter(({ type }) => type === "system")) {
    const { namespace } = system;
    const rows = system.rows.folder("expire/id/");
    for (const row of rows.all()) {
      // A token's own lease ends with the hash of the token, and has moved with it.
      if (row.path.startsWith("auth/") || /\/h[0-9a-f]{64}(?:\.\w{1,8})?$/.test(row.path)) continue;
      const [id, name, mount] = [row.path, namespace.path + row.path, context.mounts.of(namespace, row.path)];
      const state = mount && context.mounts.stateOf(mount);
      if (mount === undefined) context.tally(system).left(WHAT, "the source has disabled their mount");
      else if (state !== "arrived") {
        ledger.keep(name);
        if (state === "failed") context.tally(mount).gap(WHAT, `${mount.path}leases`, "their mount did not arrive");
      } else {
        const lease = { name, id, mount, read: () => readLease(mount, rows.get(id) as Row) };
        try {
          const entry = row.roundedJson();
          const account = mount.type.endsWith("ldap") ? internalOf(entry).text("service_account_name") : "";
          const issueMs = leaseTimes(entry).issue_time;
          if (dataOf(mount, entry) === undefined) spent(lease);
          else if (account === "") found.push(lease);
          else {
            const other = loans.get(mount.path + account);
            const isNewest = other === undefined || issueMs >= other.issueMs;
            if (isNewest) loans.set(mount.path + account, { lease, issueMs });
            if (other !== undefined) spent(isNewest ? other.lease : lease);
          }
        } catch (error) {
          if (!(error instanceof RowError)) throw error;
          ledger.keep(name);
          context.tally(mount).gap(WHAT, name, `a row was not understood: ${error.message}`);
        }
      }
    }
  }
  const all = [...found, ...[...loans.values()].map(({ lease }) => lease)];
  for (const { name } of all) ledger.keep(name);
  return all;
}

/** `decisions` are those of the tokens, by their IDs. */
export async function copyLeases(
  context: CredentialContext,
  ledger: Ledger,
  leases: readonly OldLease[],
  decisions: ReadonlyMap<string, TokenDecision>,
): Promise<void> {
  let parents: ReadonlyMap<string, TokenDecision> | undefined;
  const itemOf = ({ name, id, mount, read }: OldLease) => {
    const entry = read();
    const isOfBatch = entry.body["token_type"] === BATCH;
    if (isOfBatch) parents ??= holdersByLease(decisions.values());
    const holder = isOfBatch ? parents?.get(id) : decisions.get(String(entry.body["client_token"]));
    const times = leaseTimes(entry);
    // It has ended with its token, whether that has ended there or here.
    const limitMs = holder?.outcome === "ended" ? 0 : holder?.verdict === "dead" ? holder.endMs : times.expire_time;
    const body = {
      id,
      token: holder?.outcome === "here" ? holder.token.name : "",
      ...times,
      expire_time: Math.min(times.expire_time, Math.max(limitMs, times.issue_time)),
      renewable: !isOfBatch && entry.object("secret").body["renewable"] === true,
      internal_data: dataOf(mount, entry),
      // A plugin gets the data of its response back with a renewal or a revocation.
      ...(isOfPlugin(mount) && { response_data: entry.object("data").body }),
    };
    const moved: Moved = {
      name,
      namespace: mount.namespace.path,
      digest: digestOf(mount.entry.body["uuid"], body),
      body: () => body,
    };
    return { ...moved, mount, hasEnded: body.expire_time <= context.nowMs };
  };
  function* items(): Generator<ReturnType<typeof itemOf>> {
    for (const lease of leases) yield itemOf(lease);
  }
  const bar = context.progress("Copying leases", leases.length);
  await ledger.put(items(), ({ name, mount, hasEnded }, outcome) => {
    const tally = context.tally(mount);
    // The source could not revoke it either, so it must not hold up the cut-over.
    if (hasEnded && typeof outcome !== "string")
      tally.left(ENDED, `no server will revoke them, because ${outcome.refusal}`);
    else if (outcome === "ended") tally.left(WHAT, "they were revoked here, which takes effect at the cut-over");
    else count(tally, hasEnded ? ENDED : WHAT, name, outcome);
    bar.add();
  });
  bar.end();
}

/** The data of a plugin may have numbers of any size. */
function readLease(mount: SnapshotMount, row: Row): StoredJson {
  return isOfPlugin(mount) ? row.json() : row.roundedJson();
}

function internalOf(lease: StoredJson): StoredJson {
  return lease.object("secret").object("internal_data");
}

/** Returns what the engine needs to revoke the lease, or undefined if its mount's rows show that nothing is left. */
function dataOf({ type, rows }: SnapshotMount, lease: StoredJson): Body | undefined {
  const internal = internalOf(lease);
  if (type === "ssh") {
    const salted = (rows.get("salt")?.text() ?? "") + internal.text("otp");
    const otp = rows.get(`otp/${createHash("sha256").update(salted).digest("hex")}`);
    return otp && { ...otp.roundedJson().body, ...internal.body };
  }
  const account = type.endsWith("ldap") ? internal.text("service_account_name") : "";
  return account !== "" && rows.get(`checkout/${account}`)?.roundedJson().flag("is_available") !== false
    ? undefined
    : internal.body;
}

/** The lease of a batch token ends with that token's parent, under which the source's index lists it. */
function holdersByLease(decisions: Iterable<TokenDecision>): ReadonlyMap<string, TokenDecision> {
  const holders = new Map<string, TokenDecision>();
  for (const decision of decisions) {
    const { store, hash } = decision.token;
    for (const row of store.namespace.rows.folder(`sys/expire/token/${hash}/`).all()) holders.set(row.text(), decision);
  }
  return holders;
}
