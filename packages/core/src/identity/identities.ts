/**
 * The identity behind a token: its entity, the groups of the entity, and their policies. Every request needs it, so it
 * is cached until one of its rows changes. A writing request guards the entity's row and its groups.
 */
import { canonicalPolicyName } from "@strongroom/logical";
import { NO_IDENTITY, parseTemplate, ROOT_POLICY, renderTemplate } from "@strongroom/policy";
import { type Invalidation, KEY_KIND, mapKey, type Row, type Transaction } from "@strongroom/storage";
import { noteEnd } from "../common/access-end.ts";
import { Epochs, groupsEpoch, type Stamp } from "../common/epochs.ts";
import {
  enclosingOwner,
  inNamespace,
  isBehindSeal,
  type Namespace,
  namespaceOf,
  type Owned,
} from "../common/namespace.ts";
import { StateCache } from "../common/state-cache.ts";
import { type Entity, spellingOf } from "./entity.ts";
import { EntityStore } from "./entity-store.ts";
import { ExpiringRows } from "./expiring-rows.ts";
import type { Group } from "./group.ts";
import { GroupStore } from "./group-store.ts";
import { EMPTY_IDENTITY, type Identity } from "./identity.ts";
import type { IdentityRows } from "./identity-rows.ts";
import { MfaStore } from "./mfa/mfa-store.ts";
import { OidcStore } from "./oidc/oidc-store.ts";

const CACHED = 4096;
const GUARDED_GROUPS = 64;

interface CachedIdentity extends Stamp {
  readonly identity: Identity;
  readonly entityRow: Row | undefined;
}

export class Identities {
  readonly rows: IdentityRows;
  readonly entities: EntityStore;
  readonly groups: GroupStore;
  readonly mfa: MfaStore;
  readonly oidc: OidcStore;
  readonly expiring: ExpiringRows;
  /** Throws while `AliasNames.match` may miss an alias with another spelling. */
  readonly requireSpellings: (tx: Transaction) => void;
  readonly #epochs = new Epochs();
  readonly #cache = new StateCache<CachedIdentity>("row", CACHED);
  readonly #nowMs: () => number;

  /** `nowMs` returns the log time. */
  constructor(rows: IdentityRows, nowMs: () => number, requireSpellings: (tx: Transaction) => void = () => {}) {
    this.requireSpellings = requireSpellings;
    this.#nowMs = nowMs;
    this.rows = rows;
    this.entities = new EntityStore(rows);
    this.groups = new GroupStore(rows, this.entities, nowMs);
    this.mfa = new MfaStore(rows);
    this.oidc = new OidcStore(rows);
    this.expiring = new ExpiringRows(rows);
  }

  /**
   * The identity of a token with this entity id, which may be that of an entity that was merged into another one.
   * Undefined if its tokens are refused: the entity was deleted, or disabled unless `even` says so.
   */
  of(tx: Transaction, entityId: string, even?: "disabled"): Identity | undefined {
    if (entityId === "") return EMPTY_IDENTITY;
    const identity = this.#find(tx, entityId);
    if (identity !== undefined) return !even && identity.entity?.disabled === true ? undefined : identity;
    const target = this.entities.mergedInto(tx, entityId);
    return target === undefined ? undefined : this.of(tx, target, even);
  }

  /**
   * Works like `of`, from the token's own namespace. Also undefined if the token is not valid in the transaction's
   * namespace: its own does not enclose that one, or is being deleted. A token stays ended with an entity or a namespace
   * that has returned from the trash.
   */
  ofToken(
    tx: Transaction,
    token: Owned & { readonly entityId: string; readonly issuedAt?: number },
    even?: "disabled",
  ): Identity | undefined {
    const { issuedAt = Number.POSITIVE_INFINITY } = token;
    const home = enclosingOwner(namespaceOf(tx), token);
    if (home === undefined || home.closing || issuedAt < (home.restoredAt ?? 0)) return undefined;
    if (token.entityId === "") return EMPTY_IDENTITY;
    const identity = inNamespace(tx, home, () => this.of(tx, token.entityId, even));
    noteEnd(tx, identity?.endMs);
    return issuedAt < (identity?.entity?.restoredAt ?? 0) ? undefined : identity;
  }

  /** True if the entity of a token has returned from the trash since its issue. A sealed namespace cannot tell. */
  predatesRestore(
    tx: Transaction,
    home: Namespace,
    { entityId, issuedAt }: { readonly entityId: string; readonly issuedAt: number },
  ): boolean {
    const entity = isBehindSeal(home) ? undefined : inNamespace(tx, home, () => this.entities.surviving(tx, entityId));
    return issuedAt < Math.max(home.restoredAt ?? 0, entity?.restoredAt ?? 0);
  }

  onInvalidation(event: Invalidation): void {
    this.rows.onInvalidation(event);
    this.#epochs.onInvalidation(event);
    if (event.type === "all") {
      this.#cache.clear(event.index);
      return;
    }
    for (const key of event.keys) if (key[0] === KEY_KIND.barrier) this.#cache.invalidate(key, event.index);
  }

  #find(tx: Transaction, entityId: string): Identity | undefined {
    const key = this.entities.storageKey(tx, entityId);
    const id = mapKey(key);
    // An identity also depends on the rows of its groups.
    const cached = tx.seesUncommitted ? undefined : this.#cache.get(tx, id);
    const hasEnded = cached?.identity.endMs !== undefined && this.#nowMs() >= cached.identity.endMs;
    if (cached !== undefined && !hasEnded && this.#epochs.isCurrent(tx, cached)) {
      tx.know(key, cached.entityRow);
      if (!tx.readOnly) this.#guardGroups(tx, cached.identity);
      return cached.identity;
    }
    const entity = this.entities.get(tx, entityId);
    if (entity === undefined) return undefined;
    const { direct, inherited } = this.groups.ofEntity(tx, entity);
    const identity = identityOf(entity, [...direct, ...inherited]);
    const stamp = { epochs: [groupsEpoch(namespaceOf(tx).id)], currentAt: tx.appliedIndex };
    this.#cache.fill(id, tx, { ...stamp, identity, entityRow: tx.get(key) });
    this.#guardGroups(tx, identity);
    return identity;
  }

  /** After a conflict, it guards the entity's own groups if they are few, so that changes of other groups do not matter. */
  #guardGroups(tx: Transaction, { entity, templates }: Identity): void {
    if (entity === undefined || entity.groupIds.length === 0) return;
    if (tx.contended && templates.groups.length <= GUARDED_GROUPS) this.groups.ofEntity(tx, entity);
    else this.#epochs.guard(tx, groupsEpoch(namespaceOf(tx).id));
  }
}

/** `groups` are all that the entity is a member of, directly or not. */
export function identityOf(entity: Entity, groups: readonly Group[]): Identity {
  const { id, name, metadata, aliases, groupEndsMs } = entity;
  const ends = groupEndsMs === undefined ? [] : groups.flatMap((group) => groupEndsMs[group.id] ?? []);
  const facts = (record: Readonly<Record<string, string>>): ReadonlyMap<string, string> =>
    new Map(Object.entries(record));
  return {
    entity,
    ...(ends.length > 0 && { endMs: Math.min(...ends) }),
    policies: identityPolicies([entity, ...groups].flatMap(({ policies }) => policies)),
    templates: {
      entity: {
        id,
        name,
        metadata: facts(metadata),
        aliases: new Map(
          aliases.map((alias) => [
            alias.mountAccessor,
            {
              id: alias.id,
              name: spellingOf(alias),
              metadata: facts(alias.metadata),
              customMetadata: facts(alias.customMetadata),
            },
          ]),
        ),
      },
      groups: groups.map((group) => ({ id: group.id, name: group.name, metadata: facts(group.metadata) })),
    },
  };
}

/** In canonical form, sorted, without duplicates, and without those that no identity can have. */
export function identityPolicies(names: readonly string[]): readonly string[] {
  const clean = new Set(names.map(canonicalPolicyName));
  for (const name of ["", ROOT_POLICY, "response-wrapping"]) clean.delete(name);
  return [...clean].sort();
}

/** The text with the values of its templates; undefined for an unknown template, or one without a usable value. */
export function renderFor(identity: Identity | undefined, text: string): string | undefined {
  const template = parseTemplate(text);
  return template.ok ? renderTemplate(template.parts, identity?.templates ?? NO_IDENTITY) : undefined;
}
