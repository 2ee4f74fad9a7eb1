/**
 * What descends from the logins with a client's secret IDs. A secret ID may be used up, expired or destroyed while these last,
 * so each names the owner in its own origin.
 */
import { inNamespace, type Namespace, ownerId } from "@strongroom/core/common";
import { creatorsWith, credentialSubject, WRAPPING_POLICY } from "@strongroom/core/token";
import { cutOff, endLive, inCommands } from "./end-access.ts";
import { type HeldLease, ownLeases } from "./held-leases.ts";
import type { HeldToken, Holdings } from "./holdings.ts";
import type { Offboarding } from "./offboarding.ts";

export const REMEDY = "repeat with -destroy-secret-ids, or with -adopt-secret-ids to keep them";

/** Returns what still works, unless one of the `valid` secret IDs stands for it. A record of batch tokens names no secret ID. */
export function loginsWithout({ issued }: Holdings, valid: ReadonlySet<string>): Holdings["issued"] {
  return {
    tokens: issued.tokens.filter(({ isLive, entry }) => isLive && !valid.has(entry.origin?.credential ?? "")),
    standing: issued.standing.filter(({ state, owner }) => state !== "stopped" && !valid.has(owner?.credential ?? "")),
  };
}

export function reportLogins({ report }: Offboarding, { tokens, standing }: Holdings["issued"]): void {
  if (tokens.length + standing.length > 0) report.undecided.add("own");
  for (const token of tokens) report.token(token, "live");
  if (tokens.length > 0) report.problems.add(`logins with secret IDs that the client has made are valid: ${REMEDY}`);
  for (const each of standing) {
    const name = `the ${each.kind} ${report.pathOf(each.namespace, each.path)}`;
    report.standing(each);
    report.problems.add(
      `${name} comes from a secret ID that the client has made: adopt it, or repeat with -destroy-secret-ids`,
    );
  }
}

/** For a plan. Either wish settles the tokens, but an adoption leaves the standing access. */
export function foreseeIssuedLogins(
  run: Offboarding,
  { tokens, standing }: Holdings["issued"],
  wish: "keep" | "destroy" | "adopt",
): void {
  for (const token of tokens) run.report.token(token, "live");
  for (const each of standing) run.report.standing(each);
  reportLogins(run, { tokens: wish === "keep" ? tokens : [], standing: wish === "destroy" ? [] : standing });
}

/** Makes the caller the owner of the tokens' secret IDs. */
export async function adoptLogins(run: Offboarding, tokens: readonly HeldToken[]): Promise<void> {
  const { store, batchLogins } = run.services.tokens;
  const credentialOwner = creatorsWith(run.context.token);
  const live = tokens.filter(({ isLive }) => isLive);
  await inCommands(run, live, (tx, { hash, entry: { record }, namespace }) => {
    if (record) inNamespace(tx, namespace, () => batchLogins.adopt(tx, record.id, credentialOwner));
    const entry = hash && store.lookup(tx, hash, "write");
    if (hash && entry) store.put(tx, hash, { ...entry, origin: { ...entry.origin, credentialOwner } });
  });
  for (const token of live) run.report.token(token, "adopted");
}

/** Ends what `holdings` lists as issued, and all that descends from logins with `own`. Returns the leases that must end. */
export async function endLogins(
  run: Offboarding,
  holdings: Holdings,
  own: readonly { readonly accessor: string; readonly namespace: Namespace }[],
): Promise<HeldLease[]> {
  const { issued } = holdings;
  // A wrapping may name the secret ID of another owner: after a rewrap, or if a batch token made it after an adoption.
  const used = issued.tokens.flatMap(({ entry: { origin, policies }, namespace }) =>
    origin?.credential === undefined || policies[0] === WRAPPING_POLICY
      ? []
      : { accessor: origin.credential, namespace },
  );
  const credentials = [...own, ...used];
  await cutOff(run, credentials, ({ accessor }) => credentialSubject(accessor));
  const accessors = new Set(credentials.map(({ accessor }) => accessor));
  const others = issued.tokens.filter(({ entry }) => !accessors.has(entry.origin?.credential ?? ""));
  const tokens = [...others, ...(await tokensOf(run, holdings, accessors))];
  const ending = { ...holdings, tokens, standing: issued.standing };
  const leases = await run.review((review) => ownLeases(review, ending, [...accessors].map(credentialSubject)));
  await endLive(run, ending);
  for (const each of issued.standing) run.report.standing({ ...each, state: "stopped" });
  return leases;
}

/** Leaves out other namespaces, since a login above them may have created a token in one. */
function tokensOf(run: Offboarding, { namespaces }: Holdings, accessors: ReadonlySet<string>): Promise<HeldToken[]> {
  const byId = new Map(namespaces.map((each) => [each.id, each]));
  return run.review(async ({ services, tx }) => {
    const found: HeldToken[] = [];
    for await (const page of services.tokens.store.pages(tx)) {
      for (const { hash, entry } of page) {
        const namespace = accessors.has(entry.origin?.credential ?? "") && byId.get(ownerId(entry));
        if (namespace) found.push({ hash, entry, namespace, isLive: !entry.closing });
      }
    }
    return found;
  });
}
