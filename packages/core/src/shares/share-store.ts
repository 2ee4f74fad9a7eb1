/**
 * The shares of each namespace, and their part in a token's ACL. Each change raises the namespace's epoch of shares, which
 * outdates what every node has cached. Rules are cached by their content, so only those that have changed are compiled again.
 */

import { createHash } from "node:crypto";
import {
  type CompiledAcl,
  type Factor,
  mergeRules,
  type PathRule,
  RuleSet,
  type ShareHolder,
} from "@strongroom/policy";
import type { Invalidation, Transaction } from "@strongroom/storage";
import { noteEnd } from "../common/access-end.ts";
import {
  Epochs,
  lineageEpochs,
  mountEpoch,
  mountTableEpoch,
  raiseEpochs,
  type Stamp,
  sharesEpoch,
} from "../common/epochs.ts";
import { enclosingOwner, inNamespace, type Namespace, namespaceOf } from "../common/namespace.ts";
import { StateCache } from "../common/state-cache.ts";
import type { Bounds } from "../identity/bounds.ts";
import { idsOf } from "../identity/entity.ts";
import type { IdentityRows } from "../identity/identity-rows.ts";
import type { Mounts } from "../mounts/mounts.ts";
import { isOversized } from "../policies/policy-size.ts";
import type { PolicyLife, ShareSource, ShareSubject } from "../policies/policy-store.ts";
import { bytesOfReach, type Reach, reachOf } from "../policies/reach.ts";
import { DIRECT_WRITERS_ROW, type DirectWriters, directWritersPath } from "./direct-writers.ts";
import {
  approversIn,
  decodeShare,
  deleteShare,
  FOLDER,
  isSameShare,
  originOf,
  type Share,
  sharesAt,
  sharesOf,
  writeShare,
} from "./share-rows.ts";
import { factorsOf, rulesOfShares } from "./share-rules.ts";
import { joinTerms, type PolicyBound, type Term, termsOf } from "./share-terms.ts";
import { isFolder, lineageOf, type SharedFolder, whyUnshareable } from "./shared-folder.ts";

const CACHED_NAMESPACES = 4096;
const CACHED_RULES = 200_000;
/** For the limit of a tenant's token, a share counts like a policy of this length. */
const CHARACTERS_OF_A_SHARE = 2048;

const NO_FACTORS: ReadonlyMap<string, Factor> = new Map();

interface ShareStoreParts {
  readonly rows: IdentityRows;
  readonly mounts: Mounts;
  readonly bounds: Bounds;
  readonly policyLife: (tx: Transaction, name: string) => PolicyLife | undefined;
  /** Returns the log time. */
  readonly nowMs: () => number;
}

/** It is outdated when the first of the shares ends. */
interface Held extends Term {
  /** Equal for equal rules, and empty without any. */
  readonly digest: string;
}

interface ShareReach extends Reach {
  readonly holder: ShareHolder;
}

interface Known extends Stamp {
  /** By the UUID of the mount. Undefined if the namespace has never had a share. */
  readonly approvers: ReadonlyMap<string, readonly Share[]> | undefined;
  /** An ACL stands for its policies. Both keys are replaced when their rows change. */
  readonly held: WeakMap<CompiledAcl, WeakMap<object, Held>>;
}

export class ShareStore implements ShareSource {
  readonly #parts: ShareStoreParts;
  readonly #known = new StateCache<Known>("epoch", CACHED_NAMESPACES);
  readonly #rules = new StateCache<RuleSet>("content", CACHED_RULES);
  readonly #factors = new WeakMap<readonly Share[], ReadonlyMap<string, Factor>>();
  readonly #epochs = new Epochs();

  constructor(parts: ShareStoreParts) {
    this.#parts = parts;
  }

  extend(tx: Transaction, acl: CompiledAcl, subject: ShareSubject, mode: "read" | "write"): CompiledAcl {
    const { home, identity } = subject;
    const known = this.#knownIn(tx, home);
    if (known.approvers === undefined) return acl;
    let held = known.held.get(acl)?.get(identity);
    if (held?.digest === "" && held.endMs === undefined) return acl;
    let rules = held && this.#rules.get(tx, held.digest);
    if (held === undefined || rules === undefined || !this.#isInForce(tx, held)) {
      const { rulesOf, ...loaded } = this.heldBy(tx, subject);
      held = loaded;
      if (!tx.seesUncommitted) known.held.set(acl, (known.held.get(acl) ?? new WeakMap()).set(identity, held));
      if (held.digest === "") return acl;
      if (!this.#isInForce(tx, held)) return this.extend(tx, acl, subject, mode);
      rules =
        this.#rules.get(tx, held.digest) ?? new RuleSet(mergeRules(rulesOf().map((rule) => [rule.pattern, rule])));
      this.#rules.fill(held.digest, tx, rules, rules.rules.length);
    }
    if (mode === "write") this.guard(tx, home);
    return acl.withShares(rules);
  }

  /** False if the namespace has never had a share. */
  isUsed(tx: Transaction, home: Namespace): boolean {
    return this.#knownIn(tx, home).approvers !== undefined;
  }

  /** Finds the shares of a token, as if it also had `assumed`, or only those without an end. It guards nothing. */
  heldBy(
    tx: Transaction,
    subject: ShareSubject & { readonly onlyLasting?: true; readonly without?: readonly Share[] | undefined },
    assumed: readonly Share[] = [],
  ): Held & { readonly rulesOf: () => readonly PathRule[] } {
    const { home, onlyLasting, without = [] } = subject;
    const own = inNamespace(tx, home, () => tx.unguarded(() => this.#ofSubject(tx, subject)));
    const all = [...own, ...assumed].filter(
      (share) => (!onlyLasting || share.endMs === undefined) && !without.some((each) => isSameShare(each, share)),
    );
    const [mounts, known] = [this.#parts.mounts.all(tx, "read"), this.#knownIn(tx, home)];
    const parts = [...Map.groupBy(all, ({ mountUuid }) => mountUuid)].flatMap(([uuid, shares]) => {
      const mount = mounts.enabled(uuid);
      if (mount === undefined || whyUnshareable({ mount, folder: "" }) !== undefined) return [];
      const approvers = shares.some(({ role }) => role === "proposer") ? (known.approvers?.get(uuid) ?? []) : [];
      return { mount, shares, approvers };
    });
    const [endMs] = all.flatMap((share) => share.endMs ?? []).sort((a, b) => a - b);
    if (parts.length === 0 || isOversized(home, all.length * CHARACTERS_OF_A_SHARE))
      return { digest: "", endMs, rulesOf: () => [] };
    const content = JSON.stringify(parts.map(({ mount, ...rest }) => [mount.entry.path, mount.entry.options, rest]));
    return {
      digest: createHash("sha256").update(content).digest("hex"),
      endMs,
      bounds: distinct(all.flatMap((share) => share.bounds ?? [])),
      policies: distinct(all.flatMap((share) => share.policies ?? [])),
      rulesOf: () => parts.flatMap(rulesOfShares),
    };
  }

  /** Returns the shares that are stored for exactly this holder, in the transaction's namespace. */
  of(tx: Transaction, holder: Pick<ShareHolder, "kind" | "id">): readonly Share[] {
    return sharesOf(this.#parts.rows.view(tx), holder).flatMap((share) => this.#current(tx, share));
  }

  withOrigin(tx: Transaction, share: Share): Share {
    return { ...share, origin: originOf(this.#parts.rows.view(tx), share) };
  }

  /** Returns the time at which a share stops giving access unless something changes. It is infinite for a lasting one. */
  endOf(tx: Transaction, share: Share): number {
    const { kind, id } = share.holder;
    const holderMs = kind === "policy" ? this.#parts.policyLife(tx, id)?.expiresMs : undefined;
    return Math.min(holderMs ?? Infinity, Math.max(...termsOf(share).map((term) => this.#endOfTerm(tx, term))));
  }

  /** Returns the shares of a folder, with those of its subfolders unless `only` is set. Guarded. */
  async at(tx: Transaction, { mount, folder }: SharedFolder, only?: "own"): Promise<readonly Share[]> {
    this.#epochs.guard(tx, sharesEpoch(namespaceOf(tx).id));
    if (!this.isUsed(tx, namespaceOf(tx)) || whyUnshareable({ mount, folder }) !== undefined) return [];
    const place = { mountUuid: mount.entry.uuid, folder };
    return await sharesAt(this.#parts.rows.view(tx), place, (share) => this.#current(tx, share), only);
  }

  /** Returns the shares that reach a secret or any part of a folder. Guarded. */
  async reaching(tx: Transaction, place: SharedFolder): Promise<readonly Share[]> {
    return [...(isFolder(place) ? await this.at(tx, place) : []), ...(await this.around(tx, place))];
  }

  /** Returns the shares of the folders above a secret or a folder. Guarded. */
  async around(tx: Transaction, place: SharedFolder): Promise<readonly Share[]> {
    const all: (readonly Share[])[] = [];
    for (const folder of lineageOf(place.folder))
      if (folder !== place.folder) all.push(await this.at(tx, { ...place, folder }, "own"));
    return all.flat();
  }

  /** Yields where each share of the transaction's namespace has rules, also one that has ended. It guards nothing. */
  reaches(tx: Transaction): AsyncGenerator<readonly ShareReach[]> {
    const { state, byUuid } = this.#parts.mounts.table(tx, "read");
    const decode = (bytes: Uint8Array): ShareReach => {
      const share = decodeShare(bytes);
      const mount = byUuid.get(share.mountUuid);
      return {
        holder: share.holder,
        ...reachOf(mount ? rulesOfShares({ mount, shares: [share], approvers: [] }) : []),
      };
    };
    const basis = JSON.stringify(state.mounts.map(({ uuid, path, options }) => [uuid, path, options]));
    return this.#parts.rows.pages<ShareReach>(tx, { folder: FOLDER, decode, bytesOf: bytesOfReach }, basis);
  }

  /** Returns the approvers of a mount's folders, as the transaction's snapshot has them. */
  approvers(tx: Transaction, { entry }: SharedFolder["mount"]): readonly Share[] {
    return this.#knownIn(tx, namespaceOf(tx)).approvers?.get(entry.uuid) ?? [];
  }

  /** Works like `approvers`, and returns the approval that each protected folder needs. */
  factors(tx: Transaction, mount: SharedFolder["mount"]): ReadonlyMap<string, Factor> {
    const approvers = this.#knownIn(tx, namespaceOf(tx)).approvers?.get(mount.entry.uuid);
    return approvers ? this.#factors.getOrInsertComputed(approvers, () => factorsOf(mount, approvers)) : NO_FACTORS;
  }

  /** Undefined for a folder without protection, and for one that the migration has not reached. */
  directWriters(tx: Transaction, { mount, folder }: SharedFolder): DirectWriters | undefined {
    return DIRECT_WRITERS_ROW.readCached(this.#parts.rows.view(tx), directWritersPath(mount.entry.uuid, folder));
  }

  /** The folder must have an approver. */
  putDirectWriters(tx: Transaction, { mount, folder }: SharedFolder, direct: DirectWriters): void {
    DIRECT_WRITERS_ROW.write(this.#parts.rows.view(tx), directWritersPath(mount.entry.uuid, folder), direct);
  }

  /** Throws `LogicalError` if the holder has too many. */
  put(tx: Transaction, share: Share): void {
    const { uuids } = this.#parts.mounts.table(tx, "write");
    const { entries } = this.#parts.mounts.all(tx, "read");
    writeShare(this.#parts.rows.view(tx), share, (uuid) => uuids.has(uuid) || entries.trashed(uuid) !== undefined);
    // A write that has seen no protection guards only its mount.
    const writes = share.role === "approver" ? [mountEpoch(share.mountUuid)] : [];
    raiseEpochs(tx, [sharesEpoch(namespaceOf(tx).id), ...writes]);
  }

  /** Works like `put`, but keeps the terms for which the holder has that share already. */
  add(tx: Transaction, share: Share): void {
    const stored = this.of(tx, share.holder).find((each) => isSameShare(each, share));
    if (stored === undefined) this.put(tx, share);
    else if (stored.endMs !== undefined) this.put(tx, { ...share, ...joinTerms([stored, share].flatMap(termsOf)) });
  }

  delete(tx: Transaction, share: Share): void {
    deleteShare(this.#parts.rows.view(tx), share);
    raiseEpochs(tx, [sharesEpoch(namespaceOf(tx).id)]);
  }

  /** Makes the commit fail if a share or a mount of the namespace has changed. */
  guard(tx: Transaction, { id }: Namespace): void {
    this.#epochs.guard(tx, sharesEpoch(id));
    this.#epochs.guard(tx, mountTableEpoch(id));
  }

  onInvalidation(event: Invalidation): void {
    this.#epochs.onInvalidation(event);
    if (event.type !== "all") return;
    this.#known.clear(event.index);
    this.#rules.clear(event.index);
  }

  #knownIn(tx: Transaction, home: Namespace): Known {
    const cached = this.#known.get(tx, home.id);
    if (cached !== undefined && this.#epochs.isCurrent(tx, cached)) return cached;
    const all = inNamespace(tx, home, () => tx.unguarded(() => approversIn(this.#parts.rows.view(tx))));
    const known: Known = {
      approvers: all && Map.groupBy(all, ({ mountUuid }) => mountUuid),
      held: new WeakMap(),
      epochs: [sharesEpoch(home.id), mountTableEpoch(home.id), ...lineageEpochs(home)],
      currentAt: tx.appliedIndex,
    };
    this.#known.fill(home.id, tx, known);
    return known;
  }

  /** An entity has the shares of those that were merged into it. */
  #ofSubject(tx: Transaction, { policies, identity: { entity, templates } }: ShareSubject): readonly Share[] {
    const ofPolicy = (id: string): readonly Share[] => {
      const shares = this.of(tx, { kind: "policy", id });
      return shares.length > 0 && this.#parts.policyLife(tx, id) !== undefined ? shares : [];
    };
    return [
      ...idsOf(entity).flatMap((id) => this.of(tx, { kind: "entity", id })),
      ...templates.groups.flatMap(({ id }) => this.of(tx, { kind: "group", id })),
      ...policies.flatMap(ofPolicy),
    ];
  }

  /** Returns the share with the terms that are in force. It is gone without any, and once another policy has its holder's name. */
  #current(tx: Transaction, share: Share): readonly Share[] {
    const { holder, incarnation } = share;
    const life = holder.kind === "policy" ? this.#parts.policyLife(tx, holder.id) : undefined;
    if (life !== undefined && life.incarnation !== incarnation) return [];
    if (share.endMs === undefined) return [share];
    const terms = termsOf(share).filter((term) => this.#isInForce(tx, term));
    return terms.length === 0 ? [] : [{ ...share, ...joinTerms(terms) }];
  }

  #isInForce(tx: Transaction, term: Term): boolean {
    const endMs = this.#endOfTerm(tx, term);
    if (endMs === Infinity) return true;
    const isInForce = this.#parts.nowMs() < endMs;
    if (isInForce) noteEnd(tx, endMs);
    return isInForce;
  }

  /** Guards the memberships and the policies, for which no epoch of the holder stands. */
  #endOfTerm(tx: Transaction, { endMs = Infinity, bounds, policies }: Term): number {
    const firstMs = bounds === undefined ? endMs : Math.min(endMs, this.#parts.bounds.endOf(tx, bounds));
    return policies === undefined ? firstMs : Math.min(firstMs, ...policies.map((each) => this.#endOfPolicy(tx, each)));
  }

  /** Returns 0 for a policy that is gone. */
  #endOfPolicy(tx: Transaction, bound: PolicyBound): number {
    const home = enclosingOwner(namespaceOf(tx), bound);
    const life = home && inNamespace(tx, home, () => this.#parts.policyLife(tx, bound.name));
    return life !== undefined && life.incarnation === bound.incarnation ? (life.expiresMs ?? Infinity) : 0;
  }
}

/** Returns undefined for an empty list. */
function distinct<T>(all: readonly T[]): readonly T[] | undefined {
  return all.length === 0 ? undefined : [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
}
