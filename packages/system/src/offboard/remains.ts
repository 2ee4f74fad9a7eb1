/** Judges an offboarding by the state after its steps. The outcome of a step never counts as proof. */

import { inNamespace, inNamespaceAsync } from "@strongroom/core/common";
import { openNamespaces } from "@strongroom/core/expiring";
import { formatTimestamp } from "@strongroom/logical";
import { authMountsOf } from "../clients/login-names.ts";
import { isEntityId, resolveClient } from "../clients/resolve-client.ts";
import type { Review } from "../policies/review.ts";
import { foldersWithoutApprover } from "../shares/share-conditions.ts";
import { unrecordedLeases } from "./held-leases.ts";
import type { History } from "./history.ts";
import { type Holdings, holdingsOf } from "./holdings.ts";
import { reportInvitations } from "./invitations.ts";
import { reportCredentials } from "./issued-credentials.ts";
import { type KnownSecret, knownSecrets } from "./known-secrets.ts";
import type { Offboarding } from "./offboarding.ts";
import { reportJoinTokens } from "./set-up-access.ts";
import type { Target } from "./target.ts";

interface Case {
  readonly target: Target;
  /** Undefined if the caller may not search the audit trail. */
  readonly history: History | undefined;
}

export function secretsOf(run: Offboarding, history: History | undefined, holdings: Holdings): Promise<KnownSecret[]> {
  return run.review((review) => knownSecrets(review, run.within, { reads: history?.reads ?? [], holdings }));
}

/** True if the client's entity is enabled, or if its role exists. */
export function mayLogIn(run: Offboarding, { client: { namespace }, entity, role }: Target): Promise<boolean> {
  return run.review(async (review) => {
    const { services, tx } = review;
    if (role !== undefined) return (await resolveClient(review, namespace, role)).kind !== "unknown";
    return (
      entity !== undefined && inNamespace(tx, namespace, () => services.identities.of(tx, entity.id)) !== undefined
    );
  });
}

/** Looks at the state once more, and reports what is left. `rotated` is set if the secrets were to be rotated. */
export async function reportRemains(
  run: Offboarding,
  opened: Case,
  rotated: ReadonlySet<string> | undefined,
): Promise<void> {
  const { report } = run;
  const { target, history } = opened;
  await reportLogin(run, target);
  const holdings = await run.review((review) => holdingsOf(review, run.within, history?.client ?? target.client));
  const live = holdings.tokens.filter(({ isLive }) => isLive);
  for (const token of live) report.token(token, "live");
  if (live.length > 0) report.problems.add(`the client has ${live.length} valid tokens again: repeat the request`);
  for (const { kind, namespace, path, state } of holdings.standing) {
    if (state !== "stopped") report.problems.add(`the ${kind} ${report.pathOf(namespace, path)} is not stopped`);
  }
  for (const path of await reportInvitations(run, history?.client ?? target.client, holdings.namespaces))
    report.problems.add(`the link of ${path} still works: withdraw the invitation`);
  if (await reportJoinTokens(run, history?.client ?? target.client))
    report.problems.add("a join token of the client still works: repeat the request when it has expired");
  for (const secret of await secretsOf(run, history, holdings)) {
    const { path, isDue, rotatePath, obstacle } = secret;
    const detail = rotated?.has(path) ? "the rotation has not replaced these keys" : obstacle;
    report.secret(secret, isDue ? "due" : "current", detail);
    if (!isDue) report.problems.add(`${path} has changed and is not marked as due: repeat the request`);
    if (rotated === undefined || rotatePath === undefined || obstacle !== "") continue;
    const failure = run.failures.get(rotatePath);
    report.problems.add(
      failure === undefined
        ? "some secrets are not rotated yet: repeat the request"
        : `${path} could not be rotated: ${failure}`,
    );
  }
  await reportLimits(run, opened, holdings);
}

/** Reports the links, webhooks and issued credentials, and what an offboarding cannot see or end. */
export async function reportLimits(run: Offboarding, { target, history }: Case, holdings: Holdings): Promise<void> {
  const { report, services } = run;
  for (const each of [...holdings.standing, ...holdings.ownerless]) report.standing(each);
  for (const { kind, namespace, path } of holdings.ownerless) {
    report.doubts.add(`the ${kind} ${report.pathOf(namespace, path)} has no owner: adopt or delete it`);
  }
  const role = target.role && report.pathOf(target.client.namespace, target.role);
  await reportCredentials(run, history?.client ?? target.client, holdings, role);
  for (const { accessor, path, expireTimeMs } of holdings.unownedWrappings) {
    const detail = `${path}, until ${formatTimestamp(expireTimeMs)}`;
    report.grant({ kind: "wrapping token", name: accessor, state: "unowned", detail });
    report.doubts.add(
      "wrapping tokens from before the upgrade have no owner: revoke them by their accessors, or let them expire",
    );
  }
  await reportFolders(run, target);
  await run.review((review) => reportNamesakes(run, review, target));
  if (holdings.isAbove) report.problems.add("the client belongs to a namespace above this one");
  for (const text of [...holdings.unseen, ...(history?.gaps ?? [])]) report.doubts.add(text);
  if (target.doubt !== undefined) report.doubts.add(target.doubt);
  if (target.client.kind === "unknown" && isEntityId(target.client.name)) {
    report.doubts.add("the entity is deleted, so a login would create a new one: offboard each login by its name");
  }
  if (history === undefined) return;
  const paths = history.reads.map(({ path }) => path);
  const { leases, untilMs } = await run.review(async (review) => ({
    leases: await unrecordedLeases(review, holdings.namespaces, paths),
    untilMs: services.tokens.batchLogins.unrecordedUntilMs(review.tx, review.nowMs),
  }));
  for (const lease of leases) report.lease(lease);
  if (leases.length > 0) {
    report.doubts.add(
      `${leases.length} leases of batch tokens from before the upgrade may be the client's: revoke them`,
    );
  }
  if (untilMs > 0 && history.tracedBatch && !target.client.name.startsWith("auth/token/roles/")) {
    report.doubts.add(
      `batch tokens that the client created before the upgrade may be valid until ${formatTimestamp(untilMs)}: revoke the path that created them, which audit search shows, and repeat with since set to the time of the upgrade`,
    );
  }
}

async function reportFolders(run: Offboarding, { client: { namespace }, entity }: Target): Promise<void> {
  if (entity === undefined) return;
  const folders = await run.review((review) =>
    inNamespaceAsync(review.tx, namespace, () => foldersWithoutApprover(review, entity.id)),
  );
  for (const folder of folders)
    run.report.warnings.add(
      `The folder ${run.report.pathOf(namespace, folder)} is left without an approver: name one with \`strongroom kv protect\`.`,
    );
}

/** Each auth method gives a person an entity of its own, until these are merged. */
async function reportNamesakes({ report, within }: Offboarding, review: Review, { entity }: Target): Promise<void> {
  const { services, tx } = review;
  for (const { namespace } of openNamespaces(services, { tx, namespace: within })) {
    for (const [mountAccessor, { entry }] of authMountsOf(review, namespace)) {
      for (const { name } of entity?.aliases ?? []) {
        await review.pacer.step();
        const alias = { mountAccessor, name, aliasCase: "ignored" } as const;
        const other = inNamespace(tx, namespace, () => services.identities.entities.byAliasName(tx, alias));
        if (other?.disabled !== false || other.id === entity?.id) continue;
        const login = `${name} also logs in at ${report.pathOf(namespace, entry.path)}`;
        report.warnings.add(`${login}, as another entity. If that is the same person, offboard ${other.id} too.`);
      }
    }
  }
}

async function reportLogin(run: Offboarding, target: Target): Promise<void> {
  const { report } = run;
  const { client, entity, role } = target;
  if (entity === undefined && role === undefined) return;
  const isOpen = await mayLogIn(run, target);
  report.login(target, isOpen ? "enabled" : role === undefined ? "disabled" : "deleted");
  if (!isOpen) return;
  const path = role && report.pathOf(client.namespace, role);
  const failure = path && run.failures.get(path);
  if (path === undefined) report.problems.add("the client's entity was enabled again");
  else if (failure === undefined) report.problems.add(`${path} exists again, and accepts logins: repeat the request`);
  else report.problems.add(`${path} still accepts logins, because it could not be deleted: ${failure}`);
}
