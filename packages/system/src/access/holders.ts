/** Walks everything that holds policies in a namespace: entities, groups, live tokens and login roles. */

import { enterNamespace, inNamespace, type Namespace, namespaceOf, ownerId } from "@strongroom/core/common";
import {
  allPolicies,
  EMPTY_IDENTITY,
  type Entity,
  type Group,
  type Identity,
  identityOf,
  identityPolicies,
  withRoleMetadata,
} from "@strongroom/core/identity";
import type { Mount } from "@strongroom/core/mounts";
import {
  allowedBy,
  allowsAllOthers,
  cleanPolicies,
  DEFAULT_POLICY,
  isBounded,
  isLoggedOut,
  liveTokens,
  matcher,
  ownerOfCredential,
  selectedLiveTokens,
  type TokenEntry,
  WRAPPING_POLICY,
} from "@strongroom/core/token";
import {
  canonicalPolicyName,
  creatorEntities,
  type IssuedCredential,
  type LoginRole,
  type TokenCreators,
} from "@strongroom/logical";
import { NO_IDENTITY, ROOT_POLICY, type TemplateContext } from "@strongroom/policy";
import type { Candidates } from "./candidates.ts";
import type { Review } from "./review.ts";

export interface Holder {
  readonly kind: "entity" | "group" | "token" | "batch" | "role";
  /** The id of an entity or group, the accessor of a token, the path of a role, the id of a record of batch tokens. */
  readonly id: string;
  readonly name: string;
  /** The entity that it is, or that its tokens have. */
  readonly entity?: Entity | undefined;
  /** The token, or one that stands for the batch tokens. */
  readonly entry?: TokenEntry;
  /** The sets of policies that its tokens can have. Only a token role has several. */
  readonly policySets: readonly (readonly string[])[];
  /** For a token to which its entity grants nothing: the same token with these grants, whose denies and conditions apply. */
  readonly ceiling?: Holder;
  readonly templates: TemplateContext;
  /** True if its tokens belong to many entities, so that `templates` lacks values that they have. */
  readonly isShared: boolean;
  readonly computesPolicies?: true | undefined;
  /** Returns the tokens that have made the valid secret IDs of a role. */
  credentialOwners?(): Promise<readonly TokenCreators[] | undefined>;
  /** The accessor of the auth method whose logins decide about the members of a group. */
  readonly authAccessor?: string | undefined;
  /** Returns where it has a policy from, such as `group admins`; empty if the policy is its own. */
  sourceOf(policy: string): string;
}

/** Set to judge a disabled entity, its tokens and its roles as if it were enabled. */
export type Even = "disabled" | undefined;

export interface HolderSelection {
  readonly even?: Even;
  /** Set to leave out the holders that are none of these. */
  readonly among?: Candidates | undefined;
}

const KNOWN_GROUP_SETS = 10_000;

/** Visits the holders, and lets the worker serve other requests in between. Throws at the request's deadline. */
export async function visitHolders(
  review: Review,
  home: Namespace,
  visit: (holder: Holder) => Promise<void>,
  selection: HolderSelection = {},
): Promise<void> {
  for (const kind of [entities, groups, tokens, batchTokens, loginRoles, tokenRoles]) {
    for await (const found of kind(review, home, selection)) {
      for (const holder of "kind" in found ? [found] : found) {
        await visit(holder);
        const turn = review.pacer.step();
        if (turn !== undefined) await turn;
      }
    }
  }
}

class EntityHolder implements Holder {
  readonly kind = "entity";
  readonly id: string;
  readonly name: string;
  readonly entity: Entity;
  readonly policySets: Holder["policySets"];
  readonly isShared = false;
  readonly #groups: readonly Group[];
  #templates: TemplateContext | undefined;

  constructor(entity: Entity, groups: readonly Group[]) {
    this.id = entity.id;
    this.name = entity.name;
    this.entity = entity;
    this.#groups = groups;
    const names = [DEFAULT_POLICY, ...entity.policies];
    for (const group of groups) for (const name of group.policies) names.push(name);
    this.policySets = [identityPolicies(names)];
  }

  /** Most questions meet no template, so the values are collected only when one does. */
  get templates(): TemplateContext {
    this.#templates ??= identityOf(this.entity, this.#groups).templates;
    return this.#templates;
  }

  sourceOf(policy: string): string {
    return policy === DEFAULT_POLICY ? "" : sourceIn(this.entity, () => this.#groups, policy);
  }
}

/** Yields a page at a time, since there are more entities than holders of any other kind. */
async function* entities(
  review: Review,
  home: Namespace,
  { even, among }: HolderSelection,
): AsyncGenerator<readonly Holder[]> {
  const { services, tx, pacer } = review;
  // Most entities have the same groups as many others.
  const known = new Map<string, readonly Group[]>();
  for await (const page of among?.entityPages ?? inNamespace(tx, home, () => services.identities.entities.pages(tx))) {
    await pacer.step(page.length);
    yield page
      .filter(({ disabled }) => even || !disabled)
      .map((entity): Holder => {
        const key = entity.groupIds.join() + (entity.groupEndsMs === undefined ? "" : entity.id);
        const all = known.get(key) ?? groupsOf(review, home, entity);
        if (known.size < KNOWN_GROUP_SETS) known.set(key, all);
        return new EntityHolder(entity, all);
      });
  }
}

async function* groups({ services, tx }: Review, home: Namespace, { among }: HolderSelection): AsyncGenerator<Holder> {
  const store = services.identities.groups;
  for (const id of among ? [...among.groupIds].sort() : await inNamespace(tx, home, () => store.ids(tx))) {
    const { direct, inherited } = inNamespace(tx, home, () => store.ofEntity(tx, { groupIds: [id] }));
    const [group] = direct;
    if (group === undefined) continue;
    const all = [group, ...inherited];
    const names = all.flatMap(({ policies }) => policies).filter((name) => name !== ROOT_POLICY);
    yield {
      kind: "group",
      id,
      name: group.name,
      authAccessor: group.alias?.mountAccessor,
      policySets: [assignable(names, true)],
      templates: { groups: all.map((each) => ({ ...each, metadata: new Map(Object.entries(each.metadata)) })) },
      isShared: true,
      sourceOf: (policy) => (group.policies.includes(policy) ? "" : groupWith(inherited, policy)),
    };
  }
}

async function* tokens(review: Review, home: Namespace, { even, among }: HolderSelection): AsyncGenerator<Holder> {
  const { services, tx, nowMs } = review;
  const { store } = services.tokens;
  const live = among
    ? selectedLiveTokens(store, tx, nowMs, (entry) => among.hasToken(entry))
    : liveTokens(store, tx, nowMs);
  for await (const { accessor, entry } of live) {
    await review.pacer.step();
    if (ownerId(entry) !== home.id || (entry.loginMountUuid !== "" && !services.mounts.keepsLogin(tx, entry))) continue;
    const identity = inNamespace(tx, home, () => services.identities.ofToken(tx, entry, even));
    if (identity === undefined || isLoggedOut(entry, nowMs)) continue;
    yield tokenHolder(review, home, { kind: "token", id: accessor, entry }, identity);
  }
}

/** Batch tokens keep the policies of their login, also when its role has changed. */
async function* batchTokens(review: Review, home: Namespace, { even, among }: HolderSelection): AsyncGenerator<Holder> {
  const { services, tx, nowMs } = review;
  const records = inNamespace(tx, home, () =>
    services.tokens.batchLogins.live(tx, nowMs, (entry) => among?.hasToken(entry) ?? true),
  );
  for await (const entry of within(tx, home, records)) {
    const identity = inNamespace(tx, home, () => services.identities.ofToken(tx, entry, even));
    if (identity === undefined) continue;
    yield tokenHolder(review, home, { kind: "batch", id: entry.record?.id ?? "", entry }, identity);
  }
}

function tokenHolder(
  review: Review,
  home: Namespace,
  token: Pick<Holder, "kind" | "id"> & { readonly entry: TokenEntry },
  identity: Identity,
): Holder {
  const { displayName, policies, noIdentityPolicies } = token.entry;
  const whole = { ...token, name: displayName, ...withIdentity(review, home, policies, identity) };
  return noIdentityPolicies ? { ...whole, policySets: [policies], ceiling: whole } : whole;
}

/** Binds the transaction to `home` while the generator runs, and not while its caller does. */
async function* within<T>(tx: Review["tx"], home: Namespace, values: AsyncGenerator<T>): AsyncGenerator<T> {
  const before = namespaceOf(tx);
  try {
    enterNamespace(tx, home);
    for await (const value of values) {
      enterNamespace(tx, before);
      yield value;
      enterNamespace(tx, home);
    }
  } finally {
    enterNamespace(tx, before);
  }
}

async function* loginRoles(review: Review, home: Namespace, { even, among }: HolderSelection): AsyncGenerator<Holder> {
  const { services, tx, nowMs } = review;
  const table = services.mounts.all(tx, "read").of(home.id);
  for (const uuid of table.uuids) {
    const mount = table.byUuid.get(uuid);
    if (mount?.backend.loginRoles === undefined) continue;
    const storage = inNamespace(tx, home, () => services.mounts.storage(tx, mount));
    const roles: LoginRole[] = [];
    for await (const page of inNamespace(tx, home, () => services.mounts.loginRoles(tx, mount)))
      roles.push(...page.filter((role) => among?.hasRole(role) ?? true));
    for (const role of roles) {
      const identity = inNamespace(tx, home, () => identityOfRole(review, mount, role, even));
      const own = assignable(role.policies, !role.noDefaultPolicy);
      // No login gets a root token, or a token of a disabled entity.
      if (identity === undefined || own.includes(ROOT_POLICY)) continue;
      const path = mount.entry.path + role.path;
      const credentialOwners = () => ownersOf(mount.backend.credentials?.list(storage, nowMs, role.path), role);
      const holder = { ...withIdentity(review, home, own, identity), credentialOwners };
      const { alias, computesPolicies } = role;
      yield { kind: "role", id: path, name: path, ...holder, isShared: alias === undefined, computesPolicies };
    }
  }
}

async function ownersOf(
  issued: AsyncIterable<IssuedCredential> | undefined,
  role: LoginRole,
): Promise<readonly TokenCreators[] | undefined> {
  const owners = new Map<string, TokenCreators>();
  for await (const { rolePath, origin } of issued ?? []) {
    const owner = rolePath === role.path ? ownerOfCredential(origin) : undefined;
    if (owner !== undefined) owners.set(JSON.stringify([owner.displayName, creatorEntities(owner)]), owner);
  }
  return owners.size === 0 ? undefined : [...owners.values()];
}

/** The creator of a token chooses among the role's policies, and one of them may deny what another grants. */
async function* tokenRoles(
  { services, tx, pacer }: Review,
  home: Namespace,
  { among }: HolderSelection,
): AsyncGenerator<Holder> {
  const store = services.roles;
  let existing: readonly string[] | undefined;
  for (const name of await inNamespace(tx, home, () => store.list(tx))) {
    const role = inNamespace(tx, home, () => store.get(tx, name));
    // Any other role passes on only what the creator has.
    if (role === undefined || !(isBounded(role) || allowsAllOthers(role))) continue;
    const isAllowed = allowedBy(role);
    const isForbidden = matcher([...role.disallowedPolicies, ROOT_POLICY], role.disallowedPoliciesGlob);
    await pacer.step((among?.policies.size ?? 0) * (1 + role.allowedPoliciesGlob.length));
    if (among && ![...among.policies].some(isAllowed)) continue;
    existing ??= await inNamespace(tx, home, () => services.policies.list(tx));
    const allowed: string[] = [];
    for (const each of new Set([...role.allowedPolicies, ...existing])) {
      await pacer.step(role.allowedPoliciesGlob.length + role.disallowedPoliciesGlob.length);
      if (isAllowed(each) && !isForbidden(each)) allowed.push(each);
    }
    if (allowed.length === 0) continue;
    const addDefault = !role.noDefaultPolicy && !isForbidden(DEFAULT_POLICY);
    const path = `auth/token/roles/${name}`;
    yield {
      kind: "role",
      id: path,
      name: path,
      policySets: [allowed, ...allowed.map((each) => [each])].map((names) => assignable(names, addDefault)),
      templates: NO_IDENTITY,
      isShared: true,
      sourceOf: () => "",
    };
  }
}

/** Returns the identity that the role's next login has, as far as it is known; undefined if that login is refused. */
function identityOfRole(
  { services: { identities }, tx }: Review,
  { entry }: Mount,
  { alias, aliasCustomMetadata, path: rolePath }: LoginRole,
  even: Even,
): Identity | undefined {
  if (alias === undefined && aliasCustomMetadata === undefined) return EMPTY_IDENTITY;
  const name = alias && { mountAccessor: entry.accessor, name: alias.name, aliasCase: undefined };
  const known = name && identities.entities.byAliasName(tx, name);
  if (known !== undefined) {
    const aliases = known.aliases.map((each) =>
      each.mountAccessor === entry.accessor ? withRoleMetadata(each, { aliasCustomMetadata, rolePath }) : each,
    );
    const identity = identities.of(tx, known.id, even);
    if (identity === undefined || aliases.every((each, i) => each === known.aliases[i])) return identity;
    const { direct, inherited } = identities.groups.ofEntity(tx, known);
    return identityOf({ ...known, aliases }, [...direct, ...inherited]);
  }
  if (name && identities.entities.isLockedOut(tx, name)) return undefined;
  // The first login creates an entity with a random id and name.
  const customMetadata = new Map(Object.entries(aliasCustomMetadata ?? {}));
  const aliases = new Map([[entry.accessor, { name: "", metadata: new Map(), ...alias, id: "", customMetadata }]]);
  return { ...EMPTY_IDENTITY, templates: { entity: { id: "", name: "", metadata: new Map(), aliases }, groups: [] } };
}

function withIdentity(
  review: Review,
  home: Namespace,
  own: readonly string[],
  identity: Identity,
): Pick<Holder, "entity" | "policySets" | "templates" | "isShared" | "sourceOf"> {
  const { entity, templates } = identity;
  let all: readonly Group[] | undefined;
  return {
    entity,
    policySets: [allPolicies(own, identity)],
    templates,
    isShared: false,
    sourceOf(policy) {
      if (entity === undefined || own.includes(policy)) return "";
      return sourceIn(entity, () => (all ??= groupsOf(review, home, entity)), policy);
    },
  };
}

function sourceIn(entity: Entity, groups: () => readonly Group[], policy: string): string {
  return entity.policies.includes(policy) ? `entity ${entity.name}` : groupWith(groups(), policy);
}

function groupsOf({ services, tx }: Review, home: Namespace, entity: Entity): readonly Group[] {
  const { direct, inherited } = inNamespace(tx, home, () => services.identities.groups.ofEntity(tx, entity));
  return [...direct, ...inherited];
}

function groupWith(candidates: readonly Group[], policy: string): string {
  const group = candidates.find(({ policies }) => policies.includes(policy));
  return group === undefined ? "" : `group ${group.name}`;
}

function assignable(names: readonly string[], addDefault: boolean): readonly string[] {
  return cleanPolicies(
    names.filter((name) => canonicalPolicyName(name) !== WRAPPING_POLICY),
    addDefault,
  );
}
