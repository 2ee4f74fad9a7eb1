/**
 * The steps of an offboarding and of its plan, in their order (ADR 43). The access has ended when the client cannot log in and
 * nothing with its origin works. What to replace and to review is listed after that verdict, and never changes it.
 */
import { tokenIdOf } from "@strongroom/audit";
import { inNamespace, isBehindSeal } from "@strongroom/core/common";
import { clientSubjects } from "@strongroom/core/token";
import { invalid, type LogicalResponse, refused } from "@strongroom/logical";
import { unknownClient } from "../access/resolve-client.ts";
import { reportLeases } from "./await-leases.ts";
import { endHoldings, endLogins, foreseeLogins, heldBy } from "./end-access.ts";
import { endTrashed } from "./end-trashed.ts";
import { History } from "./history.ts";
import { holdingsOf, ownerTest } from "./holdings.ts";
import { reportIrrevocable } from "./irrevocable.ts";
import { type CredentialWish, settleCredentials } from "./issued-credentials.ts";
import type { Offboarding } from "./offboarding.ts";
import { rolePoliciesOf } from "./readable-secrets.ts";
import { reportPlanned, reportRemains, reportSealed } from "./remains.ts";
import { listToReplace } from "./replace-secrets.ts";
import { listToReview } from "./review-list.ts";
import { targetOf } from "./target.ts";

/** The second search reaches back this far before the end of the access, for the clocks of other nodes. */
const OVERLAP_MS = 60_000;

export interface Wish {
  readonly name: string;
  /** The start of the audit search as an ISO time, or empty. */
  readonly since: string;
  readonly rotates: boolean;
  /** True if the caller accepts that its own token ends. */
  readonly includesSelf: boolean;
  readonly credentials: CredentialWish;
}

/** Changes nothing. It follows the order of `offboard`. */
export async function plan(run: Offboarding, wish: Wish): Promise<LogicalResponse> {
  const { report } = run;
  const { target, history, isSelf, rolePolicies } = await open(run, wish);
  await history?.addReads();
  const client = history?.client ?? target.client;
  const { holdings, leases } = await heldBy(run, target, client);
  if (isSelf && !wish.includesSelf) report.problems.add("the client has the token of this request");
  const needsApproval = await foreseeRequest(run, wish);
  await foreseeLogins(run, target);
  run.hasLostToken = isSelf && wish.includesSelf;
  for (const lease of leases) report.lease(lease);
  await reportPlanned(run, { ...target, client }, holdings, wish.credentials);
  await endTrashed(run, { ...target, client }, "list");
  const rotates = wish.rotates && report.hasEnded;
  if (wish.rotates && !rotates)
    report.warnings.add("Nothing would be rotated, because the client could read the new values.");
  await reportIrrevocable(run, client);
  reportSealed(run, holdings);
  const found = { target, history, holdings, leases, tokens: holdings.tokens, rolePolicies };
  await listToReplace(run, found, { isPlan: true, rotates, since: wish.since });
  await listToReview(run, found);
  return report.response(target, { isPlan: true, isSelf, needsApproval, since: wish.since });
}

/** Throws `LogicalError` before it changes anything if the client is unknown, or is the caller. */
export async function offboard(run: Offboarding, wish: Wish): Promise<LogicalResponse> {
  const { report, services } = run;
  const { target, history, isSelf, rolePolicies } = await open(run, wish);
  if (isSelf && !wish.includesSelf) {
    throw invalid(
      'the client has the token of this request: use another token, or confirm with "self". If no other administrator is left, only the custodians can get back in, with "strongroom ceremony start generate-root -with-share"',
    );
  }
  const [startMs, sinceMs] = [services.dependencies.clock.wallMs(), run.nowMs()];
  await endLogins(run, target);
  const ended = [await endHoldings(run, target, target.client)];
  await history?.addReads();
  const traced = history?.client ?? target.client;
  if (traced.names.tokens.length > target.client.names.tokens.length)
    ended.unshift(await endHoldings(run, target, traced));
  // A request that was under way, or one of a traced token, may have been recorded during the search.
  await history?.addReads(new Date(Math.max(startMs - OVERLAP_MS, Date.parse(wish.since) || 0)).toISOString());
  const client = history?.client ?? target.client;
  const issued = await settleCredentials(run, client, wish.credentials);
  const inTrash = () => endTrashed(run, { ...target, client }, wish.credentials.own === "adopt" ? "adopt" : "end");
  const holdings = await aroundTrash(run, inTrash, () => reportRemains(run, { ...target, client }));
  // A lease or a certificate reads no secret, and a sealed namespace none outside of it. So none holds a rotation back.
  const rotates = wish.rotates && report.hasEnded;
  if (wish.rotates && !rotates)
    report.warnings.add("Nothing was rotated, because the client could read the new values.");
  const leases = [...ended.flatMap((each) => each.leases), ...issued];
  const found = { target, history, holdings, leases, tokens: ended.flatMap((each) => each.tokens), rolePolicies };
  await listToReplace(run, found, { isPlan: false, rotates, since: wish.since });
  await listToReview(run, found);
  await reportLeases(run, client, { own: leases, holdings, sinceMs });
  await reportIrrevocable(run, client);
  reportSealed(run, holdings);
  const problems = report.problems.size + report.doubts.size;
  services.dependencies.logger.info("offboarded a client", { client: target.client.name, problems });
  return report.response(target, { isPlan: false, since: wish.since });
}

/** Checks the write that would offboard. Returns true if a gate would hold it, which is no problem: the caller can ask for that. */
async function foreseeRequest(run: Offboarding, wish: Wish): Promise<boolean> {
  const { name, since, rotates, includesSelf, credentials } = wish;
  const body = {
    ...(since !== "" && { since }),
    ...(rotates && { rotate: true }),
    ...(includesSelf && { self: true }),
    ...(credentials.own !== "keep" && { [`${credentials.own}_secret_ids`]: true }),
    ...(credentials.adoptsUnowned && { adopt_unowned_secret_ids: true }),
  };
  const [prospect] = (await run.prospects([{ operation: "update", path: `sys/offboard/${name}`, body }])).values();
  if (prospect?.refusal) run.report.problems.add(`this token may read the plan, but not offboard: ${prospect.refusal}`);
  return prospect?.needs_approval === true;
}

/** Runs `end` before `look`, and again if something has gone to the trash meanwhile, which `look` may have missed. */
async function aroundTrash<T>(run: Offboarding, end: () => Promise<void>, look: () => Promise<T>): Promise<T> {
  const { trashedPlaces } = run.services;
  const entryIds = () =>
    run.review(async ({ tx }) => {
      const ids = new Set<string>();
      for (const namespace of await trashedPlaces.namespaces(tx, run.within))
        if (!isBehindSeal(namespace)) for (const { id } of await trashedPlaces.entries(tx, namespace)) ids.add(id);
      return ids;
    });
  const before = await entryIds();
  await end();
  const result = await look();
  if (!(await entryIds()).isSubsetOf(before)) await end();
  return result;
}

/** Throws `LogicalError` for a name of which neither the state nor the audit trail has a trace. */
async function open(run: Offboarding, { name, since }: Pick<Wish, "name" | "since">) {
  const { services, context, within } = run;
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
    return {
      target,
      isSelf: ownerTest(review, client)(context.token),
      isKnown: client.kind !== "unknown" || (await hasTrace()),
      // The role is gone when its readable secrets are counted.
      rolePolicies: rolePoliciesOf(review, target),
    };
  });
  const { client } = found.target;
  const history = run.maySearch() ? new History(services, within, client, since) : undefined;
  const mayBeBatch = client.kind === "unknown" && tokenIdOf(client.name) !== undefined;
  const requests = !isKnown || mayBeBatch ? ((await history?.firstRequests()) ?? []) : [];
  // A request with an invalid token has no client, and any text can be sent as a token.
  if (!isKnown && requests.every((each) => each.client === "")) throw unknownClient(name);
  const batch = requests.find((each) => each.batch && each.token === tokenIdOf(client.name));
  if (batch !== undefined) {
    const owner = batch.person_id || batch.role || batch.parent;
    throw invalid(`a batch token cannot be ended alone: offboard ${owner || "its login"}, or revoke its login path`);
  }
  return { ...found, history };
}
