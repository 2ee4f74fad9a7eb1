/** Converts the shares of release 0.5.0 into rows. One by which a holder may gain stays a policy. */
import { namespaceOf } from "@strongroom/core/common";
import { type Share, sectionsOf } from "@strongroom/core/shares";
import { flatMapPaced, LogicalError, refused } from "@strongroom/logical";
import {
  type CompiledAcl,
  compileAcl,
  type Factor,
  type Gain,
  gainsWithin,
  type Policy,
  ROOT_POLICY,
} from "@strongroom/policy";
import { type Holder, visitHolders } from "../access/holders.ts";
import { authMountsOf } from "../access/login-names.ts";
import { pacerOfAcl, type Review, reviewOf } from "../access/review.ts";
import { aclKeyOf } from "../access/review-policies.ts";
import { folderAt } from "../shares/share-list.ts";
import { FORMER_PREFIX, type FormerShare, formerShares, noteFormerShare, noteOf } from "./former-share.ts";
import { convert, STILL_NAMED, sharesFor } from "./former-shares.ts";
import type { Migration, MigrationWork } from "./migration.ts";

/** Those that hold a former share, and the roles whose policies any person can have besides. */
interface Holders {
  readonly all: readonly Holder[];
  readonly roles: readonly Holder[];
}

/** It needs no cursor: each share that it has examined is gone, or has a note. */
export const SHARES: Migration = {
  name: "shares",
  async run(work) {
    const { services, store, commit } = work;
    const waiting = await store.read(async (tx) =>
      flatMapPaced(tx.pacer, await formerShares({ services, tx }), (former) =>
        noteOf({ services, tx }, former.policy.name) === undefined ? [former] : [],
      ),
    );
    if (waiting.length === 0) return;
    const holders = await store.read((transaction) =>
      holdersIn(reviewOf(services, { transaction, nowMs: store.nowMs() })),
    );
    // Approvers protect their folders before any editor is converted, and their groups go once no gate names them.
    const approvers = waiting.filter(({ role }) => role === "approver");
    for (const former of approvers) await convertUnlessGain(work, former, holders);
    for (const former of [...waiting.filter(({ role }) => role !== "approver"), ...approvers]) {
      const reason = await convertUnlessGain(work, former, holders);
      if (reason !== undefined)
        await commit((tx) => noteFormerShare({ services, tx }, { name: former.policy.name, reason }));
    }
  },
};

/** Returns the reason if the share stays a policy. */
async function convertUnlessGain(
  { services, store, commit }: MigrationWork,
  former: FormerShare,
  holders: Holders,
): Promise<string | undefined> {
  try {
    return await commit(async (tx) => {
      const conversion = { services, tx, nowMs: store.nowMs() };
      if (services.policies.textOf(tx, former.policy.name) !== former.policy.text) return undefined;
      services.shares.guard(tx, namespaceOf(tx));
      const shares = await sharesFor(conversion, former);
      if (former.isEdited) return "its policy was edited by hand";
      await requireNoGain({ ...conversion, pacer: tx.pacer }, former, shares, holders);
      return (await convert(conversion, former, shares)) ? undefined : STILL_NAMED;
    });
  } catch (error) {
    if (error instanceof LogicalError && error.code === "invalid_request") return error.message;
    throw error;
  }
}

async function holdersIn(review: Review): Promise<Holders> {
  const [all, roles] = [new Map<string, Holder>(), [] as Holder[]];
  await visitHolders(review, namespaceOf(review.tx), async (holder) => {
    const { kind, id, entity, entry, policySets, isShared } = holder;
    // A token role only permits a name. Its tokens are listed by themselves.
    if (id.startsWith("auth/token/roles/")) return;
    if (kind === "role" && isShared) roles.push(holder);
    const held = policySets.flat().filter((name) => name.startsWith(FORMER_PREFIX));
    // The sources are read now, since the holder outlasts this transaction.
    for (const name of held) holder.sourceOf(name);
    if (held.length > 0) all.set(JSON.stringify([entry ? [entity?.id, entry.policies] : id, policySets]), holder);
  });
  return { all: [...all.values()], roles };
}

/** Throws `LogicalError` unless each holder keeps the share, and has no further right with any of its logins. */
async function requireNoGain(
  review: Review,
  former: FormerShare,
  shares: readonly Share[],
  { all, roles }: Holders,
): Promise<void> {
  const { name } = former.policy;
  const mounts = authMountsOf(review, namespaceOf(review.tx));
  const compared = new Set<string>();
  const others = all.filter((holder) => holder.kind !== "group" || holder.name !== name);
  for (const holder of others.filter(({ policySets: [names] }) => names?.includes(name))) {
    const who = `the ${holder.kind} ${holder.name}`;
    if (former.to.kind !== "application" && holder.sourceOf(name) !== `group ${name}`)
      throw refused(`${who} holds its policy directly, and would lose it`);
    const aliases = holder.kind === "entity" ? holder.entity?.aliases : undefined;
    const logins = aliases?.flatMap((alias) => mounts.get(alias.mountAccessor) ?? []) ?? [];
    const usable = roles.filter(({ id }) => logins.some(({ entry }) => id.startsWith(entry.path)));
    for (const role of former.role === "approver" ? [] : [undefined, ...usable]) {
      const names = [...new Set([...holder.policySets, ...(role?.policySets ?? [])].flat())];
      const gain = role?.computesPolicies
        ? "get any policy"
        : await gainOf(review, { former, shares, holder, names }, compared);
      if (gain !== undefined)
        throw refused(`${who} could then ${gain}${role ? `, after a login with ${role.id}` : ""}`);
    }
  }
}

interface Case {
  readonly former: FormerShare;
  readonly shares: readonly Share[];
  readonly holder: Holder;
  readonly names: readonly string[];
}

/** The lists of enclosing folders are not compared where the policy had none: a share shows there only what its holder can open. */
async function gainOf(
  review: Review,
  { former, shares, holder, names }: Case,
  compared: Set<string>,
): Promise<string | undefined> {
  const { services, tx } = review;
  const place = folderAt(review, former.folder);
  if (place === undefined || names.includes(ROOT_POLICY)) return undefined;
  const subject = { home: namespaceOf(tx), policies: names, identity: holder };
  const [had, has] = [services.shares.heldBy(tx, subject), services.shares.heldBy(tx, subject, shares.slice(0, 1))];
  const stored = names.flatMap((name) => services.policies.get(tx, name) ?? []);
  const key = aclKeyOf(stored, holder.templates) + had.digest;
  await tx.pacer.step(names.length);
  if (compared.has(key)) return undefined;
  compared.add(key);
  const factors = [...services.shares.factors(tx, place.mount).values()];
  const policies = stored.map((policy) =>
    policy.name.startsWith(FORMER_PREFIX) ? withApprovers(policy, factors) : policy,
  );
  const aclOf = (own: readonly Policy[], { rulesOf }: typeof had) =>
    compileAcl([...own, { name: "", text: "", rules: rulesOf() }], holder.templates);
  const acls = {
    before: aclOf(policies, had),
    after: aclOf(
      policies.filter(({ name }) => name !== former.policy.name),
      has,
    ),
  };
  const pacer = pacerOfAcl(review, "decide by hand");
  const inside = sectionsOf(place, "editor").map(({ path, operations }) => ({ pattern: `${path}*`, operations }));
  const outside = former.policy.rules.filter(
    ({ pattern }) => !inside.some((each) => pattern.startsWith(each.pattern.slice(0, -1))),
  );
  for (const extent of [
    ...inside,
    ...outside.map(({ pattern }) => ({ pattern, operations: ["list", "scan"] as const })),
  ]) {
    const gain = (await gainsWithin(acls, extent, pacer)).find((each) => !staysHeld(acls, each, factors));
    if (gain !== undefined)
      return `${gain.operation} ${JSON.stringify(gain.path)}${gain.wasGated ? " without approval" : ""}`;
  }
  return undefined;
}

/** True if only a share allows the write afterwards, and the protections that then hold it were all of its gate. */
function staysHeld(acls: Record<"before" | "after", CompiledAcl>, gain: Gain, protections: readonly Factor[]): boolean {
  const { reason } = acls.before.check(gain);
  if (!gain.wasGated || reason.type !== "approval") return false;
  const isProtection = ({ name, entityIds }: Factor): boolean =>
    entityIds !== undefined && protections.some((each) => each.name === name);
  return reason.gate.factors.every(isProtection) && acls.after.check(gain).rules.some(({ share }) => share);
}

/** The gates of a former share name the groups of approvers that are rows by now. */
function withApprovers(policy: Policy, current: readonly Factor[]): Policy {
  const rules = policy.rules.map(({ gate, ...rule }) => {
    const factors = gate?.factors.map((factor) => current.find(({ name }) => name === factor.name) ?? factor) ?? [];
    return gate === undefined ? rule : { ...rule, gate: { ...gate, factors } };
  });
  return { ...policy, rules };
}
