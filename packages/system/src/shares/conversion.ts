/** Converts the shares of release 0.5.0 once all members evaluate shares. One by which a holder may gain stays a policy. */
import type { BackgroundTask, LeaderStore } from "@strongroom/core/background";
import { isBehindSeal, lockedBy, namespaceOf, ROOT_NAMESPACE } from "@strongroom/core/common";
import { factorsOf, SHARES, type Share, sectionsOf } from "@strongroom/core/shares";
import { LogicalError, refused } from "@strongroom/logical";
import { compileAcl, type Factor, gainsWithin, type Policy, ROOT_POLICY } from "@strongroom/policy";
import { type Invalidation, KEY_KIND } from "@strongroom/storage";
import { type Holder, visitHolders } from "../access/holders.ts";
import { authMountsOf } from "../access/login-names.ts";
import { pacerOfAcl, type Review, reviewOf } from "../access/review.ts";
import { aclKeyOf } from "../access/review-policies.ts";
import { FORMER_PREFIX, type FormerShare, formerShareOf, notedShares, noteFormerShare } from "./former-share.ts";
import { convert, STILL_NAMED, sharesFor } from "./former-shares.ts";
import type { ShareServices } from "./share-holders.ts";
import { folderAt } from "./share-list.ts";

/** Those that hold a former share, and the roles whose policies any person can have besides. */
interface Holders {
  readonly all: readonly Holder[];
  readonly roles: readonly Holder[];
}

/** A new leader looks at each namespace again, and finds what the last one has left. */
export class ShareConversion implements BackgroundTask {
  readonly name = "share-conversion";
  /** A later pass converts a namespace that was sealed or locked. */
  readonly everyMs = 60_000;
  readonly #services: ShareServices;
  readonly #done = new Set<string>();

  constructor(services: ShareServices) {
    this.#services = services;
  }

  readonly wakesOn = (event: Invalidation): boolean =>
    this.#done.size === 0 && (event.type === "all" || event.keys.some((key) => key[0] === KEY_KIND.cluster));

  async run(store: LeaderStore): Promise<void> {
    const { clusterVersion, namespaces, namespaceKeys } = this.#services;
    // A change wakes the task just before the node's own state shows it.
    await Promise.resolve();
    const all = await store.readLocally((tx) =>
      clusterVersion.of(tx) < SHARES ? [] : [ROOT_NAMESPACE, ...namespaces.tree(tx, "read").all],
    );
    const failures: unknown[] = [];
    for (const home of all.filter(({ id, closing }) => !this.#done.has(id) && !closing)) {
      if (isBehindSeal(home) || lockedBy(home) !== undefined || !namespaceKeys.isOpen(home) || store.signal.aborted)
        continue;
      await this.#convertAll(store.in(home)).then(
        () => this.#done.add(home.id),
        (error: unknown) => failures.push(error),
      );
    }
    if (failures.length > 0) throw failures[0];
  }

  async #convertAll(store: LeaderStore): Promise<void> {
    const services = this.#services;
    const waiting = await store.readLocally(async (tx) => {
      const noted = new Set((await notedShares({ services, tx })).map(({ name }) => name));
      const found: FormerShare[] = [];
      for (const name of await services.policies.namesBelow(tx, FORMER_PREFIX)) {
        const former = noted.has(name) ? undefined : formerShareOf(services.policies.get(tx, name));
        if (former !== undefined) found.push(former);
        await tx.pacer.step(former?.policy.text.length);
      }
      return found;
    });
    if (waiting.length === 0) return;
    const holders = await store.read((transaction) =>
      holdersIn(reviewOf(services, { transaction, nowMs: store.nowMs() })),
    );
    // Approvers protect their folders before any editor is converted, and their groups go once no gate names them.
    const approvers = waiting.filter(({ role }) => role === "approver");
    for (const former of approvers) await this.#convert(store, former, holders);
    for (const former of [...waiting.filter(({ role }) => role !== "approver"), ...approvers]) {
      const reason = await this.#convert(store, former, holders);
      if (reason !== undefined) await store.write((tx) => noteFormerShare(services, tx, former.policy, reason));
    }
  }

  /** Returns the reason if the share stays a policy. */
  async #convert(store: LeaderStore, former: FormerShare, holders: Holders): Promise<string | undefined> {
    const services = this.#services;
    try {
      return await store.write(async (tx) => {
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
  const factors = [...factorsOf(place.mount, services.shares.approvers(tx, place.mount)).values()];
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
    const [gain] = await gainsWithin(acls, extent, pacer);
    if (gain !== undefined)
      return `${gain.operation} ${JSON.stringify(gain.path)}${gain.wasGated ? " without approval" : ""}`;
  }
  return undefined;
}

/** The gates of a former share name the groups of approvers that are rows by now. */
function withApprovers(policy: Policy, current: readonly Factor[]): Policy {
  const rules = policy.rules.map(({ gate, ...rule }) => {
    const factors = gate?.factors.map((factor) => current.find(({ name }) => name === factor.name) ?? factor) ?? [];
    return gate === undefined ? rule : { ...rule, gate: { ...gate, factors } };
  });
  return { ...policy, rules };
}
