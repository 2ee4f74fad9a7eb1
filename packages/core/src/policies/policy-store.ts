/**
 * A namespace's policies: one encrypted system row each. Every request reads them and few change them, so compiled ACLs
 * are cached by the set of policy names and by the identity values in their templates. Each change raises the policy's
 * epoch, which outdates the sets that name it on every node. A set is also outdated when one of its policies expires.
 */
import type { BarrierView } from "@strongroom/barrier";
import { type GatedCreator, invalid, JsonRow, policyNameOf } from "@strongroom/logical";
import {
  BUILT_IN_POLICIES,
  type CompiledAcl,
  compileAcl,
  DEFAULT_POLICY,
  isImmutablePolicy,
  isPlainPolicyName,
  NO_IDENTITY,
  type Policy,
  parsePolicy,
  type TemplateContext,
  type TemplateSelector,
} from "@strongroom/policy";
import { fromHex, fromUtf8, toHex, utf8 } from "@strongroom/runtime";
import type { Invalidation, Transaction } from "@strongroom/storage";
import { noteEnd } from "../common/access-end.ts";
import {
  type Epoch,
  Epochs,
  lineageEpochs,
  policiesEpoch,
  policyEpoch,
  raiseEpochs,
  type Stamp,
} from "../common/epochs.ts";
import { folderSource } from "../common/folder-source.ts";
import {
  enclosingOwner,
  inNamespace,
  type Namespace,
  namespaceOf,
  type Owned,
  ownedBy,
  ROOT_NAMESPACE,
} from "../common/namespace.ts";
import { folderPages } from "../common/pages.ts";
import { RangeCache } from "../common/range-cache.ts";
import { ANY_SNAPSHOT, StateCache } from "../common/state-cache.ts";
import { type BarrierViews, scopesOf } from "../common/system-scope.ts";
import type { Identities } from "../identity/identities.ts";
import { EMPTY_IDENTITY, type Identity } from "../identity/identity.ts";
import { allPolicies, grantingIdentity } from "../identity/token-identity.ts";
import { isOversized, OVERSIZED_ACL, weightOfAcl, weightOfPolicies } from "./policy-size.ts";
import { bytesOfReach, type Reach, reachOf } from "./reach.ts";

const DIRECTORY = "core/policies/acl";
const ROW = new JsonRow<StoredPolicy>("a policy's row", {
  version: 3,
  older: { 1: (stored) => stored as StoredPolicy, 2: (stored) => stored as StoredPolicy },
});
const NAMES_A_PAGE = 256;
/** Limit for the cached sets of policies, and for the sets with template values, whatever clients do. Large ones count as several. */
const CACHED_SETS = 1_000;
const CACHED_ACLS = 2_000;
const REACHES_BYTES = 16 * 1024 * 1024;
/** With more policies, a write guards the one epoch of all policies of the namespace, until it has lost a conflict. */
const GUARDED_POLICIES = 8;
const GUARDED_POLICIES_AFTER_CONFLICT = 4_096;

export interface StoredPolicy {
  readonly text: string;
  /** The log time from which the policy counts as deleted. */
  readonly expiresMs?: number | undefined;
  /** The applied index at its creation. Missing for a built-in policy, and for one from before cluster version 12. */
  readonly incarnation?: number | undefined;
}

/** Identifies a policy that is in force, and says how long it stays so. */
export type PolicyLife = Omit<StoredPolicy, "text">;

interface PolicySet extends Stamp {
  /** The earliest expiry of the policies, if one has any. */
  readonly untilMs: number | undefined;
  /** Differs from that of every other set, also of an earlier one with the same names. */
  readonly id: string;
  /** Undefined if they are too large for one token. */
  readonly policies: readonly Policy[] | undefined;
  /** The templates of the set, without duplicates. */
  readonly selectors: readonly TemplateSelector[];
  /** One epoch for each name whose policy can change, whether or not it exists. */
  readonly policyEpochs: readonly Epoch[];
}

export interface PolicyReach extends Reach {
  readonly name: string;
}

/** The part of a token that decides about its permissions. */
export interface PolicyHolder extends Owned {
  readonly policies: readonly string[];
  /** Empty if it has no entity. */
  readonly entityId: string;
  readonly noIdentityPolicies?: true | undefined;
  readonly origin?: { readonly gates?: readonly Creator[] | undefined } | undefined;
}

/** `identity` replaces that of its entity, for the question what a token could do without a membership. */
type Creator = GatedCreator & { readonly identity?: Identity };

/** What decides about the shares of a token. */
export interface ShareSubject {
  readonly home: Namespace;
  /** The policies of the token and of its identity. */
  readonly policies: readonly string[];
  readonly identity: Partial<Pick<Identity, "entity">> & Pick<Identity, "templates">;
}

export interface ShareSource {
  /** Adds the shares of a token to the ACL of its policies. A transaction that may write guards them. */
  extend(tx: Transaction, acl: CompiledAcl, subject: ShareSubject, mode: "read" | "write"): CompiledAcl;
}

export class PolicyStore {
  readonly #shares: ShareSource | undefined;
  readonly #barrier: BarrierViews;
  readonly #identities: Pick<Identities, "ofToken">;
  readonly #sets = new StateCache<PolicySet>("epoch", CACHED_SETS);
  readonly #acls = new StateCache<CompiledAcl>("content", CACHED_ACLS);
  readonly #shared = new StateCache<WeakRef<Policy>>("content", CACHED_ACLS);
  readonly #reaches = new RangeCache<PolicyReach>(REACHES_BYTES);
  readonly #epochs = new Epochs();
  readonly #nowMs: () => number;
  #loadedSets = 0;

  /** `nowMs` gives the log time. */
  constructor(
    barrier: BarrierViews,
    identities: Pick<Identities, "ofToken">,
    nowMs: () => number,
    shares?: ShareSource,
  ) {
    this.#shares = shares;
    this.#nowMs = nowMs;
    this.#barrier = barrier;
    this.#identities = identities;
  }

  /**
   * The token's permissions on the paths of the transaction's namespace, with those of its identity. It has none if its
   * entity is disabled, or outside of its own namespace and those below. A transaction that may write fails at its
   * commit if a policy or the identity has changed. Missing policies are ignored. Throws `MixedRootPolicyError`.
   */
  aclOf(tx: Transaction, token: PolicyHolder, mode: "read" | "write"): CompiledAcl {
    const identity = this.#identities.ofToken(tx, token);
    return identity === undefined ? this.acl(tx, [], NO_IDENTITY, mode) : this.aclWith(tx, token, identity, mode);
  }

  /** Works like `aclOf`, for a token whose identity is known. */
  aclWith(
    tx: Transaction,
    token: Omit<PolicyHolder, "entityId">,
    identity: Identity,
    mode: "read" | "write",
  ): CompiledAcl {
    const home = enclosingOwner(namespaceOf(tx), token);
    if (home === undefined) return this.acl(tx, [], NO_IDENTITY, mode);
    let acl = this.acl(tx, allPolicies(token.policies, identity), identity.templates, mode, home, identity);
    if (token.noIdentityPolicies && acl !== OVERSIZED_ACL) {
      const own = this.acl(tx, token.policies, identity.templates, mode, home, EMPTY_IDENTITY);
      // Only policies restrict. Shares just add.
      acl = identity.policies.length === 0 ? own : own.within(acl);
    }
    const creators = token.origin?.gates;
    return creators === undefined ? acl : this.#underGates(tx, acl, creators, mode, home);
  }

  /** Adds the gates and denies that creators of `home` meet now. Disabling the entity of one lifts none of them. */
  #underGates(
    tx: Transaction,
    acl: CompiledAcl,
    creators: readonly Creator[],
    mode: "read" | "write",
    home: Namespace,
  ): CompiledAcl {
    let gated = acl;
    for (const { policies, entityId, withDenies, identity: assumed } of creators) {
      const identity =
        assumed ?? this.#identities.ofToken(tx, { ...ownedBy(home), entityId }, "disabled") ?? EMPTY_IDENTITY;
      const theirs = this.acl(tx, allPolicies(policies, identity), identity.templates, mode, home, identity);
      if (theirs === OVERSIZED_ACL || acl === OVERSIZED_ACL) return OVERSIZED_ACL;
      gated = gated.withGatesOf(theirs);
      if (withDenies) gated = gated.withDeniesOf(theirs);
    }
    return gated;
  }

  /** The names of the policies that grant the token something. */
  namesOf(tx: Transaction, token: PolicyHolder): readonly string[] {
    const identity = this.#identities.ofToken(tx, token);
    return identity === undefined ? [] : allPolicies(token.policies, grantingIdentity(token, identity));
  }

  /**
   * Works like `aclOf`, for any identity and any policies of `home`, which encloses the transaction's namespace. Only with
   * `holder` does it have shares: those of that identity, and those of the policies.
   */
  acl(
    tx: Transaction,
    names: readonly string[],
    identity: TemplateContext,
    mode: "read" | "write",
    home: Namespace = namespaceOf(tx),
    holder?: Identity,
  ): CompiledAcl {
    const setKey = home.id + keyOf(names);
    let set = this.#sets.get(tx, setKey);
    if (
      set === undefined ||
      !this.#epochs.isCurrent(tx, set) ||
      (set.untilMs !== undefined && this.#isPast(set.untilMs))
    ) {
      set = inNamespace(tx, home, () => this.#load(tx, setKey, names));
    }
    noteEnd(tx, set.untilMs);
    const prefix = namespaceOf(tx).path.slice(home.path.length);
    if (mode === "write") this.#guard(tx, set, home);
    const values = set.selectors.map((selector) => selector.resolve(identity) ?? null);
    const key = (values.length === 0 ? set.id : `${set.id}${JSON.stringify(values)}`) + prefix;
    let acl = this.#acls.get(tx, key);
    if (acl === undefined) {
      if (set.policies === undefined) return OVERSIZED_ACL;
      acl = compileAcl(set.policies, identity, prefix);
      this.#acls.fill(key, tx, acl, weightOfAcl(acl, set.policies));
    }
    if (holder === undefined || acl.root || this.#shares === undefined) return acl;
    return this.#shares.extend(tx, acl, { home, policies: names, identity: holder }, mode);
  }

  /** `name` is in canonical form; finds stored and built-in policies. */
  get(tx: Transaction, name: string): Policy | undefined {
    return this.#parsed(tx, name, this.#inForce(tx, name)?.text);
  }

  /** Returns the text of the policy that `get` finds, without parsing it. */
  textOf(tx: Transaction, name: string): string | undefined {
    return (this.#inForce(tx, name) ?? BUILT_IN_POLICIES.get(name))?.text;
  }

  /** Works like `get`, and also returns the end of the policy's row, from one read. */
  withExpiry(
    tx: Transaction,
    name: string,
  ): { readonly policy: Policy | undefined; readonly expiresMs: number | undefined } {
    const row = this.#inForce(tx, name);
    return { policy: this.#parsed(tx, name, row?.text), expiresMs: row?.expiresMs };
  }

  /** Returns the policy's row, also if it has expired and is not removed yet. */
  stored(tx: Transaction, name: string): StoredPolicy | undefined {
    return policyNameOf(name) === name ? ROW.read(this.#view(tx), pathOf(name)) : undefined;
  }

  /** `name` is in canonical form. */
  exists(tx: Transaction, name: string): boolean {
    return BUILT_IN_POLICIES.has(name) || this.#inForce(tx, name) !== undefined;
  }

  /** Undefined if no policy of this name is in force. */
  lifeOf(tx: Transaction, name: string): PolicyLife | undefined {
    return BUILT_IN_POLICIES.has(name) ? {} : this.#inForce(tx, name);
  }

  /** All names except those that cannot be assigned to tokens, in order; `root` is last, as in Vault. */
  async list(tx: Transaction): Promise<readonly string[]> {
    const stored = await this.#view(tx).list(`${DIRECTORY}/`);
    const names = new Set([DEFAULT_POLICY, ...stored.map(nameOfSegment)]);
    return [...[...names].sort(), ...(namespaceOf(tx) === ROOT_NAMESPACE ? ["root"] : [])];
  }

  /** Yields where each policy of the transaction's namespace has rules: the built-in texts, and all that are stored. */
  reaches(tx: Transaction): AsyncGenerator<readonly PolicyReach[]> {
    const decode = (bytes: Uint8Array, segment: string): PolicyReach => {
      const [name, { text }] = [nameOfSegment(segment), ROW.decode(bytes)];
      return { name, ...reachOf(parsePolicy(name, text).rules) };
    };
    const folder = { view: this.#view(tx), folder: `${DIRECTORY}/`, decode, bytesOf: bytesOfReach };
    return withBuiltIn(this.#reaches.pages(folderSource<PolicyReach>(tx, folder)));
  }

  /** Returns the stored names that begin with `prefix`, in order. It guards nothing, so a transaction that writes may use it. */
  async namesBelow(tx: Transaction, prefix: string): Promise<readonly string[]> {
    const [view, folder] = [this.#view(tx), `${DIRECTORY}/`];
    const names: string[] = [];
    for await (const page of folderPages(view, folder, NAMES_A_PAGE)) {
      names.push(
        ...page.map(({ path }) => nameOfSegment(path.slice(folder.length))).filter((name) => name.startsWith(prefix)),
      );
      await tx.pacer.step(page.length);
    }
    return names.sort();
  }

  /**
   * `name` is in canonical form. Returns the parsed policy. Throws `PolicyParseError`, and `LogicalError` for a policy
   * that cannot be changed.
   */
  put(tx: Transaction, name: string, text: string, expiresMs?: number): Policy {
    if (isImmutablePolicy(name)) throw invalid(`cannot update ${JSON.stringify(name)} policy`);
    const policy = parsePolicy(name, text);
    const { incarnation } = this.lifeOf(tx, name) ?? { incarnation: tx.appliedIndex };
    this.#view(tx).put(pathOf(name), ROW.encode({ text, expiresMs, incarnation }));
    this.#raise(tx, name);
    return policy;
  }

  /** Stores a deleted policy again, with its incarnation. */
  restore(tx: Transaction, name: string, policy: StoredPolicy): void {
    this.#view(tx).put(pathOf(name), ROW.encode(policy));
    this.#raise(tx, name);
  }

  /** Deleting a missing policy is no error. Throws `LogicalError` for a policy that cannot be deleted. */
  delete(tx: Transaction, name: string): void {
    if (BUILT_IN_POLICIES.has(name)) {
      const shown = name === DEFAULT_POLICY ? name : JSON.stringify(name);
      throw invalid(`cannot delete ${shown} policy`);
    }
    const view = this.#view(tx);
    if (!view.exists(pathOf(name))) return;
    view.delete(pathOf(name));
    this.#raise(tx, name);
  }

  onInvalidation(event: Invalidation): void {
    this.#epochs.onInvalidation(event);
    this.#reaches.onInvalidation(event);
    if (event.type !== "all") return;
    this.#sets.clear(event.index);
    this.#acls.clear(event.index);
  }

  #guard(tx: Transaction, { policyEpochs }: PolicySet, home: Namespace): void {
    const limit = tx.contended ? GUARDED_POLICIES_AFTER_CONFLICT : GUARDED_POLICIES;
    if (policyEpochs.length > limit) this.#epochs.guard(tx, policiesEpoch(home.id));
    else for (const epoch of policyEpochs) this.#epochs.guard(tx, epoch);
  }

  #raise(tx: Transaction, name: string): void {
    raiseEpochs(tx, [policyEpoch(this.#view(tx).storageKey(pathOf(name))), policiesEpoch(namespaceOf(tx).id)]);
  }

  #load(tx: Transaction, key: string, names: readonly string[]): PolicySet {
    const unique = [...new Set(names)];
    const { policies, untilMs } = tx.unguarded(() => this.#all(tx, unique));
    const view = this.#view(tx);
    const policyEpochs = unique
      .filter((name) => policyNameOf(name) === name && !isImmutablePolicy(name))
      .map((name) => policyEpoch(view.storageKey(pathOf(name))));
    const set = {
      id: `${this.#loadedSets++}\n`,
      policies,
      untilMs,
      selectors: selectorsOf(policies ?? []),
      policyEpochs,
      // The policies of a sealed namespace must not be used from the cache.
      epochs: [...policyEpochs, ...lineageEpochs(namespaceOf(tx))],
      currentAt: tx.appliedIndex,
    };
    this.#sets.fill(key, tx, set, weightOfPolicies(policies ?? []));
    return set;
  }

  /** Parses nothing if the policies are too large. */
  #all(tx: Transaction, names: readonly string[]): Pick<PolicySet, "policies" | "untilMs"> {
    const texts: (string | undefined)[] = [];
    let characters = 0;
    let untilMs: number | undefined;
    for (const name of names) {
      const row = this.#inForce(tx, name);
      texts.push(row?.text);
      characters += row?.text.length ?? 0;
      if (row?.expiresMs !== undefined) untilMs = Math.min(row.expiresMs, untilMs ?? row.expiresMs);
      if (isOversized(namespaceOf(tx), characters)) return { policies: undefined, untilMs };
    }
    return { policies: names.flatMap((name, i) => this.#parsed(tx, name, texts[i]) ?? []), untilMs };
  }

  #inForce(tx: Transaction, name: string): StoredPolicy | undefined {
    const row = this.stored(tx, name);
    return row?.expiresMs !== undefined && this.#isPast(row.expiresMs) ? undefined : row;
  }

  #isPast(timeMs: number): boolean {
    return timeMs <= this.#nowMs();
  }

  /** The sets that name a policy share its rules, for as long as one of them is cached. */
  #parsed(tx: Transaction, name: string, text: string | undefined): Policy | undefined {
    if (text === undefined) return BUILT_IN_POLICIES.get(name);
    const key = namespaceOf(tx).id + name;
    const known = this.#shared.get(tx, key)?.deref();
    if (known?.text === text) return known;
    const policy = parsePolicy(name, text);
    this.#shared.fill(key, ANY_SNAPSHOT, new WeakRef(policy));
    return policy;
  }

  #view(tx: Transaction): BarrierView {
    return this.#barrier.view(tx, scopesOf(namespaceOf(tx)).system);
  }
}

async function* withBuiltIn(stored: AsyncIterable<readonly PolicyReach[]>): AsyncGenerator<readonly PolicyReach[]> {
  yield [...BUILT_IN_POLICIES].map(([name, { rules }]) => ({ name, ...reachOf(rules) }));
  yield* stored;
}

/** The cache key of a set of names. Names come from tokens and may be any text, so they are quoted. */
function keyOf(names: readonly string[]): string {
  return keys.getOrInsertComputed(names, () => JSON.stringify([...new Set(names)].sort()));
}

/** By the array, which is one immutable object in the token's entry. */
const keys = new WeakMap<readonly string[], string>();

/** Encodes a name as one segment: a plain name gets % for each slash, any other becomes % and its bytes in hex. */
function pathOf(name: string): string {
  const segment = isPlainPolicyName(name) ? name.replaceAll("/", "%") : `%${toHex(utf8(name))}`;
  return `${DIRECTORY}/${segment}`;
}

function nameOfSegment(segment: string): string {
  return segment.startsWith("%") ? fromUtf8(fromHex(segment.slice(1))) : segment.replaceAll("%", "/");
}

/** Returns the templates of the policies, without duplicates. */
export function selectorsOf(policies: readonly Policy[]): readonly TemplateSelector[] {
  const byText = new Map<string, TemplateSelector>();
  for (const { rules } of policies) {
    for (const part of rules.flatMap(({ template }) => template)) {
      if (typeof part !== "string") byText.set(part.text, part);
    }
  }
  return [...byText.values()];
}
