/**
 * The list "Review": access that does not have the client's origin, and that it may be able to use all the same. Only the
 * operator can judge that, so the list has no verdict.
 */

import { inNamespace, isOpen, type Namespace } from "@strongroom/core/common";
import type { Alias } from "@strongroom/core/identity";
import { refsOf } from "@strongroom/core/lease";
import { isAuthMount } from "@strongroom/core/mounts";
import { formatTimestamp } from "@strongroom/logical";
import { isCreatorOf } from "../access/client.ts";
import { authMountsOf } from "../access/login-names.ts";
import type { Review } from "../access/review.ts";
import { eachNamespace, openBridges } from "../import/dependence.ts";
import type { Findings } from "./findings.ts";
import { reportShares } from "./given-shares.ts";
import type { Offboarding } from "./offboarding.ts";
import { keysSeen } from "./seen-keys.ts";
import { reportSetUp } from "./set-up-access.ts";
import { reportUnownedTokens } from "./unowned-tokens.ts";

export async function listToReview(run: Offboarding, findings: Findings): Promise<void> {
  const { report } = run;
  const { target, history, holdings } = findings;
  const client = history?.client ?? target.client;
  const [reads, writes] = [history?.reads ?? [], (await history?.writes()) ?? []];
  await run.review(async (review) => {
    await reportOtherLogins(run, review, { ...findings, target: { ...target, client } });
    await reportSetUp(run, review, { client, reads, writes });
    await reportShares(run, review, client);
    for (const name of await keysSeen(review, run, [...reads, ...writes]))
      report.review({ kind: "key", name, detail: "seen by the client: rotate or replace it" });
    await reportSessions(run, review, findings);
    reportPlugins(run, review, findings);
    await reportUnowned(run, review, findings);
    await reportUnownedTokens(run, review, { ...holdings, client });
  });
  for (const gap of history?.gaps ?? []) report.gaps.add(gap);
  for (const gap of history?.lacking ?? []) report.lacking.add(gap);
}

/** Lists the logins of other entities that the client has bound, or that have the name of one of its own. */
async function reportOtherLogins({ report }: Offboarding, review: Review, findings: Findings): Promise<void> {
  const { client, entity } = findings.target;
  const ownNames = new Set(entity?.aliases.map(({ name }) => name.toLowerCase()));
  if (entity?.aliases.length === 0) {
    const name = report.pathOf(client.namespace, `identity/entity/id/${entity.id}`);
    const detail = "has no alias, so a login of the same person gets another entity: delete their user or account";
    report.review({ kind: "login", name, detail });
  }
  for (const namespace of findings.holdings.namespaces.filter(isOpen)) {
    const mounts = authMountsOf(review, namespace);
    const isBound = (alias: Alias): boolean => isCreatorOf(review.services, client, alias.boundBy, namespace.id);
    const isListed = (alias: Alias): boolean => isBound(alias) || ownNames.has(alias.name.toLowerCase());
    for await (const { other, alias } of aliasesOfEnabled(review, namespace, isListed)) {
      const mount = mounts.get(alias.mountAccessor);
      if (mount === undefined || other.id === entity?.id) continue;
      // An alias can be a credential, as the role ID of an AppRole is.
      const login = `${mount.backend.aliasShownAs ? "a role" : alias.name} at ${report.pathOf(namespace, mount.entry.path)}`;
      const detail = isBound(alias)
        ? `the client has bound ${login} to the entity ${other.name}: delete the alias if the client can use it`
        : `${login} is another entity: if that is the same person, offboard ${other.id} too`;
      report.review({ kind: "login", name: report.pathOf(namespace, `identity/entity-alias/id/${alias.id}`), detail });
    }
  }
}

async function* aliasesOfEnabled(
  { services, tx, pacer }: Review,
  namespace: Namespace,
  selects: (alias: Alias) => boolean,
) {
  for await (const page of inNamespace(tx, namespace, () => services.identities.entities.pages(tx))) {
    await pacer.step(page.length);
    const enabled = page.filter(({ disabled }) => !disabled);
    yield* enabled.flatMap((other) => other.aliases.filter(selects).map((alias) => ({ other, alias })));
  }
}

/** Lists the engines whose credentials the client has had, if these leave something that no revocation ends. */
async function reportSessions({ report, within }: Offboarding, review: Review, findings: Findings): Promise<void> {
  const { services, tx, pacer } = review;
  const reads = findings.history?.reads.map(({ path }) => path) ?? [];
  for (const given of new Set([...findings.leases.map(({ id }) => id), ...reads])) {
    await pacer.step();
    const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, given);
    if (!isOpen(namespace)) continue;
    const table = services.mounts.all(tx, "read").of(namespace.id);
    for (const { mountUuid } of refsOf(table, path)) {
      const mount = table.byUuid.get(mountUuid);
      const detail = mount?.backend.lastingSessions;
      if (mount && detail)
        report.review({ kind: "sessions", name: report.pathOf(namespace, mount.entry.path), detail });
    }
  }
}

/** Lists the mounts of plugins, whose rows the server cannot read. */
function reportPlugins({ report }: Offboarding, { services, tx }: Review, { holdings }: Findings): void {
  for (const namespace of holdings.namespaces) {
    for (const entry of services.mounts.all(tx, "read").of(namespace.id).state.mounts) {
      if (entry.plugin === undefined) continue;
      const detail = isAuthMount(entry)
        ? "is a plugin, whose users and roles are not seen: remove those that the client has or has made"
        : "is a plugin, of which only leases are seen: replace what else the client has read or set up there";
      report.review({ kind: "plugin", name: report.pathOf(namespace, entry.path), detail });
    }
  }
}

/** Lists what may be any client's, because an old row or another server has recorded no owner. */
async function reportUnowned({ report }: Offboarding, review: Review, { holdings }: Findings): Promise<void> {
  const { services, tx, nowMs } = review;
  for (const each of holdings.ownerless) {
    report.standing(each);
    const name = report.pathOf(each.namespace, each.path);
    report.review({ kind: each.kind, name, detail: "has no owner: adopt or delete it" });
  }
  for (const { accessor, path, expireTimeMs } of holdings.unownedWrappings) {
    const detail = `has no owner; wraps ${path} until ${formatTimestamp(expireTimeMs)}: revoke it if the client may have it`;
    report.review({ kind: "wrapping token", name: accessor, detail }, "unowned");
  }
  const untilMs = services.tokens.batchLogins.unrecordedUntilMs(tx, nowMs);
  if (untilMs > 0) {
    const detail = `may be valid until ${formatTimestamp(untilMs)}: end them with token revoke -mode=path`;
    report.review({ kind: "batch tokens", name: "without a record", detail });
  }
  await eachNamespace(services, tx, async (prefix) => {
    for (const [path] of await openBridges(services, tx, nowMs)) {
      const detail = "an open bridge admits the old server's credentials: end the client's access there";
      if (path.startsWith("auth/")) report.review({ kind: "login", name: `${prefix}${path}login`, detail }, "stays");
    }
  });
}
