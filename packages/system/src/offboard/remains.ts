/** Finds what still works of a client, from stored rows alone. The outcome of a step never counts as proof. */
import { inNamespace, inNamespaceAsync, isBehindSeal, ROOT_NAMESPACE } from "@strongroom/core/common";
import { joinOrigins } from "@strongroom/core/token";
import { formatTimestamp } from "@strongroom/logical";
import { type Client, isCreatorOf } from "../access/client.ts";
import { isEntityId, resolveClient } from "../access/resolve-client.ts";
import { foldersWithoutApprover } from "../shares/share-conditions.ts";
import { type Holdings, holdingsOf } from "./holdings.ts";
import { reportInvitations } from "./invitations.ts";
import { type CredentialWish, foreseeCredentials, reportCredentials } from "./issued-credentials.ts";
import type { Offboarding } from "./offboarding.ts";
import type { Target } from "./target.ts";

/** Reports what an offboarding would end, and as problems what it would leave. */
export async function reportPlanned(
  run: Offboarding,
  target: Target,
  holdings: Holdings,
  wish: CredentialWish,
): Promise<void> {
  const { report } = run;
  if (target.entity ?? target.role) report.login(target, target.entity?.disabled === true ? "disabled" : "enabled");
  for (const token of holdings.tokens) if (token.isLive) report.token(token, "live");
  await reportJoinTokens(run, target.client);
  await reportInvitations(run, target.client, holdings.namespaces);
  await foreseeCredentials(run, target, holdings, wish);
  await reportLasting(run, target, holdings);
}

/** Looks at the state after the steps, reports all that works as a problem, and returns that look. */
export async function reportRemains(run: Offboarding, target: Target): Promise<Holdings> {
  const { report } = run;
  const { client } = target;
  await reportLogin(run, target);
  const holdings = await run.review((review) => holdingsOf(review, run.within, client));
  const live = holdings.tokens.filter(({ isLive }) => isLive);
  for (const token of live) report.token(token, "live");
  if (live.length > 0) report.problems.add(`the client has ${live.length} valid tokens again: repeat the request`);
  for (const { kind, namespace, path, state } of holdings.standing) {
    if (state !== "stopped") report.problems.add(`the ${kind} ${report.pathOf(namespace, path)} is not stopped`);
  }
  for (const path of await reportInvitations(run, client, holdings.namespaces))
    report.problems.add(`the link of ${path} still works: withdraw the invitation`);
  if (await reportJoinTokens(run, client))
    report.problems.add("a join token of the client still works: repeat the request when it has expired");
  await reportCredentials(run, target, holdings);
  await reportLasting(run, target, holdings);
  return holdings;
}

/** The rows of a sealed namespace cannot be read, so they prove nothing. */
export function reportSealed({ report }: Offboarding, { namespaces }: Holdings): void {
  for (const namespace of namespaces.filter(isBehindSeal))
    report.doubts.add(
      `the namespace ${report.pathOf(namespace, "")} is sealed, so only its service tokens were examined: unseal it`,
    );
}

/** Reports the access that no step ends by itself. */
async function reportLasting(run: Offboarding, target: Target, holdings: Holdings): Promise<void> {
  const { report } = run;
  const { client, doubt } = target;
  for (const each of holdings.standing) report.standing(each);
  if (holdings.isAbove) report.problems.add("the client belongs to a namespace above this one: offboard it there");
  if (doubt !== undefined) report.doubts.add(doubt);
  if (client.kind === "unknown" && isEntityId(client.name))
    report.doubts.add("the entity is deleted, so a login would create a new one: offboard each login by its name");
  await reportFolders(run, target);
}

async function reportFolders(run: Offboarding, { client: { namespace }, entity }: Target): Promise<void> {
  if (entity === undefined) return;
  const folders = await run.review((review) =>
    inNamespaceAsync(review.tx, namespace, () => foldersWithoutApprover(review, entity.id)),
  );
  for (const folder of folders)
    run.report.warnings.add(
      `The folder ${run.report.pathOf(namespace, folder)} is left without an approver: name one with \`strongroom kv protect -emergency=REASON\`.`,
    );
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
  else
    report.problems.add(
      `${path} still accepts logins: delete it, and repeat the request. Its deletion has failed: ${failure}`,
    );
}

/** True if the client's entity is enabled, or if its role exists. */
function mayLogIn(run: Offboarding, { client: { namespace }, entity, role }: Target): Promise<boolean> {
  return run.review(async (review) => {
    const { services, tx } = review;
    if (role !== undefined) return (await resolveClient(review, namespace, role)).kind !== "unknown";
    return (
      entity !== undefined && inNamespace(tx, namespace, () => services.identities.of(tx, entity.id)) !== undefined
    );
  });
}

/** Lists the client's join tokens that have not expired. Returns true if one of them has not ended. */
function reportJoinTokens(run: Offboarding, client: Client): Promise<boolean> {
  return run.review(async ({ services, tx, nowMs }) => {
    let isLive = false;
    if (run.within.id !== ROOT_NAMESPACE.id) return isLive;
    for await (const { origin, expiresAtMs, hasEnded } of joinOrigins(services, tx, nowMs)) {
      if (!isCreatorOf(services, client, origin.creator, ROOT_NAMESPACE.id)) continue;
      const [name, detail] = [`until ${formatTimestamp(expiresAtMs)}`, "a node that it has admitted stays a member"];
      run.report.grant({ kind: "join token", name, state: hasEnded ? "ended" : "live", detail });
      isLive ||= !hasEnded;
    }
    return isLive;
  });
}
