/**
 * The shares of each namespace, and their part in a token's ACL. Each change raises the namespace's epoch of shares, which
 * outdates what every node has cached. Rules are cached by their content, so only those that have changed are compiled again.
 */

import { createHash } from "node:crypto";
import { type CompiledAcl, mergeRules, type PathRule, RuleSet, type ShareHolder } from "@strongroom/policy";
import type { Invalidation, Transaction } from "@strongroom/storage";
import { noteEnd } from "../common/access-end.ts";
import { Epochs, lineageEpochs, mountTableEpoch, raiseEpochs, type Stamp, sharesEpoch } from "../common/epochs.ts";
import { inNamespace, type Namespace, namespaceOf } from "../common/namespace.ts";
import { StateCache } from "../common/state-cache.ts";
import type { Bounds } from "../identity/bounds.ts";
import { idsOf } from "../identity/entity.ts";
import type { IdentityRows } from "../identity/identity-rows.ts";
import type { Mounts } from "../mounts/mounts.ts";
import { isOversized } from "../policies/policy-size.ts";
import type { ShareSource, ShareSubject } from "../policies/policy-store.ts";
import {
  approversIn,
  deleteShare,
  isSameShare,
  readShare,
  type Share,
  sharesAt,
  sharesOf,
  writeShare,
} from "./share-rows.ts";
import { rulesOfShares } from "./share-rules.ts";
import { isFolder, lineageOf, type SharedFolder, whyUnshareable } from "./shared-folder.ts";

const CACHED_NAMESPACES = 4096;
const CACHED_RULES = 200_000;
/** For the limit of a tenant's token, a share counts like a policy of this length. */
const CHARACTERS_OF_A_SHARE = 2048;

interface ShareStoreParts {
  readonly rows: IdentityRows;
  readonly mounts: Mounts;
  readonly bounds: Bounds;
  readonly hasPolicy: (tx: Transaction, name: string) => boolean;
  /** Returns the log time. */
  readonly nowMs: () => number;
}

type Ending = Pick<Share, "endMs" | "bounds">;

/** It is outdated when the first of the shares ends. */
interface Held extends Ending {
  /** Equal for equal rules, and empty without any. */
  readonly digest: string;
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
      if (!tx.dirty) known.held.set(acl, (known.held.get(acl) ?? new WeakMap()).set(identity, held));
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
    subject: ShareSubject & { readonly onlyLasting?: true },
    assumed: readonly Share[] = [],
  ): Held & { readonly rulesOf: () => readonly PathRule[] } {
    const { home, onlyLasting } = subject;
    const own = inNamespace(tx, home, () => tx.unguarded(() => this.#ofSubject(tx, subject)));
    const all = [...own, ...assumed].filter(({ endMs }) => !onlyLasting || endMs === undefined);
    const [mounts, known] = [this.#parts.mounts.all(tx, "read"), this.#knownIn(tx, home)];
    const parts = [...Map.groupBy(all, ({ mountUuid }) => mountUuid)].flatMap(([uuid, shares]) => {
      const mount = mounts.enabled(uuid);
      if (mount === undefined || whyUnshareable({ mount, folder: "" }) !== undefined) return [];
      const approvers = shares.some(({ role }) => role === "editor") ? (known.approvers?.get(uuid) ?? []) : [];
      return { mount, shares, approvers };
    });
    const [endMs] = all.flatMap((share) => share.endMs ?? []).sort((a, b) => a - b);
    if (parts.length === 0 || isOversized(home, all.length * CHARACTERS_OF_A_SHARE))
      return { digest: "", endMs, rulesOf: () => [] };
    const bounds = new Map(all.flatMap((share) => share.bounds ?? []).map((each) => [JSON.stringify(each), each]));
    const content = JSON.stringify(parts.map(({ mount, ...rest }) => [mount.entry.path, mount.entry.options, rest]));
    return {
      digest: createHash("sha256").update(content).digest("hex"),
      endMs,
      bounds: bounds.size === 0 ? undefined : [...bounds.values()],
      rulesOf: () => parts.flatMap(rulesOfShares),
    };
  }

  /** Returns the shares that are stored for exactly this holder, in the transaction's namespace. */
  of(tx: Transaction, holder: Pick<ShareHolder, "kind" | "id">): readonly Share[] {
    return sharesOf(this.#parts.rows.view(tx), holder).filter((share) => this.#isInForce(tx, share));
  }

  withOrigin(tx: Transaction, share: Share): Share {
    return readShare(this.#parts.rows.view(tx), share);
  }

  /** Returns the shares of a folder, with those of its subfolders unless `only` is set. Guarded. */
  async at(tx: Transaction, { mount, folder }: SharedFolder, only?: "own"): Promise<readonly Share[]> {
    this.#epochs.guard(tx, sharesEpoch(namespaceOf(tx).id));
    if (!this.isUsed(tx, namespaceOf(tx)) || whyUnshareable({ mount, folder }) !== undefined) return [];
    const place = { mountUuid: mount.entry.uuid, folder };
    return await sharesAt(this.#parts.rows.view(tx), place, (share) => this.#isInForce(tx, share), only);
  }

  /** Returns the shares that reach a secret or any part of a folder. Guarded. */
  async reaching(tx: Transaction, place: SharedFolder): Promise<readonly Share[]> {
    const all = isFolder(place) ? [await this.at(tx, place)] : [];
    for (const folder of lineageOf(place.folder))
      if (folder !== place.folder) all.push(await this.at(tx, { ...place, folder }, "own"));
    return all.flat();
  }

  /** Returns the approvers of a mount's folders, as the transaction's snapshot has them. */
  approvers(tx: Transaction, { entry }: SharedFolder["mount"]): readonly Share[] {
    return this.#knownIn(tx, namespaceOf(tx)).approvers?.get(entry.uuid) ?? [];
  }

  /** Throws `LogicalError` if the holder has too many. */
  put(tx: Transaction, share: Share): void {
    writeShare(this.#parts.rows.view(tx), share, this.#parts.mounts.table(tx, "write").uuids);
    raiseEpochs(tx, [sharesEpoch(namespaceOf(tx).id)]);
  }

  /** Works like `put`, unless the holder has that share for at least as long. */
  add(tx: Transaction, share: Share): void {
    const stored = this.of(tx, share.holder).find((each) => isSameShare(each, share));
    if (stored === undefined || (stored.endMs ?? Infinity) < (share.endMs ?? Infinity)) this.put(tx, share);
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
    const known = {
      approvers: all && Map.groupBy(all, ({ mountUuid }) => mountUuid),
      held: new WeakMap(),
      epochs: [sharesEpoch(home.id), mountTableEpoch(home.id), ...lineageEpochs(home)],
      currentAt: tx.appliedIndex,
    };
    if (!tx.dirty) this.#known.fill(home.id, tx, known);
    return known;
  }

  /** An entity has the shares of those that were merged into it. */
  #ofSubject(tx: Transaction, { policies, identity: { entity, templates } }: ShareSubject): readonly Share[] {
    const ofPolicy = (id: string): readonly Share[] => {
      const shares = this.of(tx, { kind: "policy", id });
      return shares.length > 0 && this.#parts.hasPolicy(tx, id) ? shares : [];
    };
    return [
      ...idsOf(entity).flatMap((id) => this.of(tx, { kind: "entity", id })),
      ...templates.groups.flatMap(({ id }) => this.of(tx, { kind: "group", id })),
      ...policies.flatMap(ofPolicy),
    ];
  }

  /** Guards the memberships, for which no epoch stands. */
  #isInForce(tx: Transaction, { endMs = Infinity, bounds }: Ending): boolean {
    const firstMs = bounds === undefined ? endMs : Math.min(endMs, this.#parts.bounds.endOf(tx, bounds));
    if (firstMs === Infinity) return true;
    const isInForce = this.#parts.nowMs() < firstMs;
    if (isInForce) noteEnd(tx, firstMs);
    return isInForce;
  }
}
