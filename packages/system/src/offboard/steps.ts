/** The steps of an offboarding and of its plan, in their order (ADR 43). */
import { tokenIdOf } from "@strongroom/audit";
import { inNamespace, isBehindSeal } from "@strongroom/core/common";
import { ORIGINS } from "@strongroom/core/node";
import { clientSubjects, hasCutoffs } from "@strongroom/core/token";
import { invalid, type LogicalResponse, refused } from "@strongroom/logical";
import { StrongroomError } from "@strongroom/runtime";
import { clusterVersionOf } from "@strongroom/storage";
import { requireAuditAccess } from "../audit/audit-access.ts";
import { unknownClient } from "../clients/resolve-client.ts";
import { awaitLeases, suspectsAmong } from "./await-leases.ts";
import { reportBridges } from "./bridged-logins.ts";
import { endHoldings, endLogins, heldBy } from "./end-access.ts";
import { type HeldLease, strayLeases } from "./held-leases.ts";
import { History } from "./history.ts";
import { type Holdings, holdingsOf, ownerTest } from "./holdings.ts";
import { reportInvitations } from "./invitations.ts";
import { type CredentialWish, settleCredentials } from "./issued-credentials.ts";
import type { Offboarding } from "./offboarding.ts";
import { mayLogIn, reportLimits, reportRemains, secretsOf } from "./remains.ts";
import { markDue, rotate } from "./replace-secrets.ts";
import { reportJoinTokens, reportSetUp, type SetUpWish } from "./set-up-access.ts";
import { targetOf } from "./target.ts";
import { reportUnownedTokens } from "./unowned-tokens.ts";
import { reportUntraced } from "./untraced-reads.ts";

/** The second search reaches back this far before the end of the access, for the clocks of other nodes. */
const OVERLAP_MS = 60_000;
const NEEDS_UPGRADE = "offboarding needs cluster version 9: upgrade all members";

export interface Wish {
  readonly name: string;
  /** The start of the audit search as an ISO time, or empty. */
  readonly since: string;
  readonly rotates: boolean;
  /** True if the caller accepts that its own token ends. */
  readonly includesSelf: boolean;
  readonly credentials: CredentialWish;
  readonly setUp: SetUpWish;
}

/** Changes nothing. */
export async function plan(run: Offboarding, wish: Pick<Wish, "name" | "since" | "setUp">): Promise<LogicalResponse> {
  const { report } = run;
  const opened = await open(run, wish);
  const { target, history, isSelf, isUpgraded } = opened;
  await history?.addReads();
  const { holdings, leases } = await heldBy(run, target, history?.client ?? target.client);
  await history?.addReadsOf(holdings.standing);
  const secrets = await secretsOf(run, history, holdings);
  if (target.entity ?? target.role) report.login(target, target.entity?.disabled === true ? "disabled" : "enabled");
  for (const token of holdings.tokens) if (token.isLive) report.token(token, "live");
  for (const lease of leases) report.lease(lease);
  for (const secret of secrets) report.secret(secret, secret.isDue ? "due" : "current", secret.obstacle);
  if (isSelf) report.problems.add("the client has the token of this request");
  if (!isUpgraded) report.problems.add(NEEDS_UPGRADE);
  if (history) await reportUntraced(run, history, wish.setUp);
  if (history) await reportSetUp(run, history, wish.setUp);
  await reportBridges(run, wish.setUp);
  await reportUnownedTokens(run, { ...holdings, client: target.client }, wish.setUp);
  await reportJoinTokens(run, history?.client ?? target.client);
  await reportInvitations(run, history?.client ?? target.client, holdings.namespaces);
  await reportLimits(run, opened, holdings);
  return report.response(target, { isPlan: true, isSelf, since: wish.since });
}

/** Throws `LogicalError` before it changes anything if the client is unknown, or is the caller. */
export async function offboard(run: Offboarding, wish: Wish): Promise<LogicalResponse> {
  const { report, services } = run;
  const opened = await open(run, wish);
  const { target, history } = opened;
  if (!opened.isUpgraded) throw refused(NEEDS_UPGRADE);
  if (opened.isSelf && !wish.includesSelf) {
    throw invalid(
      'the client has the token of this request: use another token, or confirm with "self". If no other administrator is left, only the custodians can get back in, with "strongroom ceremony start generate-root -with-share"',
    );
  }
  if (wish.credentials.adoptsUnowned && (await run.review(({ tx }) => clusterVersionOf(tx))) < ORIGINS)
    throw refused("secret IDs have owners from cluster version 10 on: upgrade all members");
  const startMs = services.dependencies.clock.wallMs();
  await endLogins(run, target);
  let { holdings, leases } = await endHoldings(run, target, target.client);
  if (history !== undefined) {
    await history.addReads();
    if (history.client.names.tokens.length > target.client.names.tokens.length) {
      const traced = await endHoldings(run, target, history.client);
      [holdings, leases] = [traced.holdings, [...leases, ...traced.leases]];
    }
    // A request that was under way, or one of a traced token, may have been recorded during the search.
    await history.addReads(new Date(Math.max(startMs - OVERLAP_MS, Date.parse(wish.since) || 0)).toISOString());
    await history.addReadsOf(holdings.standing);
  }
  const settled = await settleCredentials(run, history?.client ?? target.client, holdings, wish.credentials);
  await markDue(run, await secretsOf(run, history, holdings));
  if (history) await reportUntraced(run, history, wish.setUp);
  const hasNoLogin = history === undefined || (await reportSetUp(run, history, wish.setUp));
  const isShutOut = hasNoLogin && !(await mayLogIn(run, target)) && !holdings.tokens.some(({ isLive }) => isLive);
  const hasNoBridge = await reportBridges(run, wish.setUp);
  const hasNoUnowned = await reportUnownedTokens(run, { ...holdings, client: target.client }, wish.setUp);
  const rotates = wish.rotates && hasNoBridge && hasNoUnowned && isShutOut && settled.isShutOut && !target.doubt;
  if (wish.rotates && !rotates)
    report.problems.add("nothing was rotated, because the client could read the new values");
  const rotated = rotates ? await rotate(run, () => secretsOf(run, history, holdings)) : undefined;
  await reportLeases(run, history, { own: [...leases, ...settled.leases], holdings });
  await reportRemains(run, opened, rotated);
  const { name } = target.client;
  const problems = report.problems.size + report.doubts.size;
  services.dependencies.logger.info("offboarded a client", { client: name, problems });
  return report.response(target, { isPlan: false, since: wish.since });
}

/** Throws `LogicalError` for a name of which neither the state nor the audit trail has a trace. */
async function open(run: Offboarding, { name, since }: Pick<Wish, "name" | "since">) {
  const { services, context, within, report } = run;
  const { isKnown, ...found } = await run.review(async (review) => {
    const { tx } = review;
    const target = await targetOf(review, within, name);
    const { client } = target;
    const hasTrace = async (): Promise<boolean> => {
      if (isBehindSeal(client.namespace)) throw refused("the client's namespace is sealed: unseal it first");
      if (inNamespace(tx, client.namespace, () => services.tokens.cutoffs.has(tx, clientSubjects(client.names))))
        return true;
      const { tokens, standing } = await holdingsOf(review, within, client);
      return tokens.length + standing.length > 0;
    };
    const isSelf = ownerTest(review, client)(context.token);
    return { target, isSelf, isUpgraded: hasCutoffs(tx), isKnown: client.kind !== "unknown" || (await hasTrace()) };
  });
  const { client } = found.target;
  const history = maySearch(run) ? new History(services, within, client, since) : undefined;
  const mayBeBatch = client.kind === "unknown" && tokenIdOf(client.name) !== undefined;
  const requests = !isKnown || mayBeBatch ? ((await history?.firstRequests()) ?? []) : [];
  // A request with an invalid token has no client, and any text can be sent as a token.
  if (!isKnown && requests.every((each) => each.client === "")) throw unknownClient(name);
  const batch = requests.find((each) => each.batch && each.token === tokenIdOf(client.name));
  if (batch !== undefined) {
    const owner = batch.person_id || batch.role || batch.parent;
    throw invalid(`a batch token cannot be ended alone: offboard ${owner || "its login"}, or revoke its login path`);
  }
  if (history === undefined) {
    report.doubts.add(
      "the secrets that the client has read are unknown: this token needs read and sudo on sys/audit-tail",
    );
  }
  return { ...found, history };
}

function maySearch({ services, context, fields }: Offboarding): boolean {
  try {
    requireAuditAccess(services, context, fields);
    return true;
  } catch (error) {
    if (error instanceof StrongroomError && error.code === "permission_denied") return false;
    throw error;
  }
}

async function reportLeases(
  run: Offboarding,
  history: History | undefined,
  { own, holdings }: { readonly own: readonly HeldLease[]; readonly holdings: Holdings },
): Promise<void> {
  const ids = new Set(own.map(({ id }) => id));
  const strays = await run.review((review) => strayLeases(review, holdings.namespaces));
  const left = await awaitLeases(run, [...new Map([...strays, ...own].map((each) => [each.id, each])).values()]);
  const { remaining = [], others = [] } = Object.groupBy(left, ({ id }) => (ids.has(id) ? "remaining" : "others"));
  const suspects = await suspectsAmong(others, history);
  for (const lease of own) run.report.lease(lease, "revoked");
  for (const [leases, reasons] of [
    [remaining, run.report.problems],
    [suspects, run.report.doubts],
  ] as const) {
    for (const lease of leases) run.report.lease(lease);
    const [first] = leases;
    if (first === undefined) continue;
    const more = leases.length > 1 ? `, nor are ${leases.length - 1} more` : "";
    reasons.add(`the lease ${first.id} is not revoked yet${more}: ${first.entry.error || "repeat the request"}`);
  }
}
