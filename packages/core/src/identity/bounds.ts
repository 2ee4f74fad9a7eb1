/**
 * The bounds of origins: the memberships with an end that a token, a lease or a delegation has needed (ADR 67). Each use
 * compares them with the entity's row. A lease has an effect elsewhere, so it is also recorded for the job that revokes it.
 */
import { createHash } from "node:crypto";
import { formatTimestamp, JsonRow, type MembershipBound, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, isBehindSeal, type Namespace, namespaceOf, type Owned, ownedBy } from "../common/namespace.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { grantsOf } from "./entity.ts";
import type { Identities } from "./identities.ts";

/** Has a row for each lease of a membership, below `GROUP/ENTITY/`. */
export const MEMBER_LEASES = "member-lease/";
export const MEMBER_LEASE_ROW: JsonRow<Owned & { readonly leaseId: string; readonly grant?: string }> = new JsonRow(
  "a lease of a membership",
  { version: 1 },
);

/** Without `grant`, it stands for the membership that the entity has now. */
type Named = Pick<MembershipBound, "groupId" | "entityId"> & { readonly grant?: string | undefined };

export interface Membership {
  /** The entity that has it, after merges. */
  readonly entityId: string;
  /** Infinite if the membership has become a lasting one. */
  readonly endMs: number;
}

export class Bounds {
  readonly #identities: Identities;
  readonly #namespaces: NamespaceStore;
  readonly #nowMs: () => number;

  /** `nowMs` returns the log time. */
  constructor(identities: Identities, namespaces: NamespaceStore, nowMs: () => number) {
    this.#identities = identities;
    this.#namespaces = namespaces;
    this.#nowMs = nowMs;
  }

  /** Returns the first of the current ends: 0 if a membership has ended, and infinity if none has an end. Guarded. */
  endOf(tx: Transaction, bounds: readonly MembershipBound[]): number {
    return Math.min(...bounds.map((bound) => this.#find(tx, bound)?.endMs ?? 0));
  }

  /** Returns the bounds with their current entities and ends, without those that have become lasting memberships. */
  current(tx: Transaction, bounds: readonly MembershipBound[]): readonly MembershipBound[] {
    return bounds
      .map((bound) => ({ ...bound, ...(this.#find(tx, bound) ?? { endMs: 0 }) }))
      .filter(({ endMs }) => Number.isFinite(endMs));
  }

  /** Finds a membership of the transaction's namespace. Undefined once it has ended. Guarded. */
  membership(tx: Transaction, { groupId, entityId, grant }: Named): Membership | undefined {
    const { entities, groups } = this.#identities;
    const entity = entities.surviving(tx, entityId);
    if (entity?.groupIds.includes(groupId) !== true || groups.get(tx, groupId) === undefined) return undefined;
    const [endMs, nowMs] = [entity.groupEndsMs?.[groupId] ?? Number.POSITIVE_INFINITY, this.#nowMs()];
    const isSame = grant === undefined || grantsOf(entity, groupId, nowMs).includes(grant);
    return isSame && nowMs < endMs ? { entityId: entity.id, endMs } : undefined;
  }

  /** Records a new lease of the transaction's namespace. `bounds` were derived in this transaction, or checked in it. */
  bind(tx: Transaction, bounds: readonly MembershipBound[], leaseId: string): void {
    const lease = { ...ownedBy(namespaceOf(tx)), leaseId };
    for (const bound of this.current(tx, bounds)) {
      const row = { ...lease, grant: bound.grant };
      const path = leasePath(bound, leaseId);
      const home = this.#homeOf(tx, bound);
      if (home) inNamespace(tx, home, () => MEMBER_LEASE_ROW.write(this.#identities.rows.view(tx), path, row));
    }
  }

  /**
   * Returns the bounds of a lease or a token from before cluster version 10, which only their records show. `member` is the
   * entity that has asked for it.
   */
  recorded(
    tx: Transaction,
    member: Owned & { readonly entityId: string },
    leaseId: string,
  ): readonly MembershipBound[] {
    const { entities, rows } = this.#identities;
    const home = member.entityId === "" ? undefined : this.#homeOf(tx, member);
    if (home === undefined) return [];
    return inNamespace(tx, home, () => {
      const entity = entities.surviving(tx, member.entityId);
      if (entity === undefined) return [];
      return Object.entries(entity.groupEndsMs ?? {}).flatMap(([groupId, endMs]) =>
        // The job moves the records of a merged entity.
        [...new Set([member.entityId, entity.id])].flatMap((entityId) => {
          const row = MEMBER_LEASE_ROW.read(rows.view(tx), leasePath({ groupId, entityId }, leaseId));
          const grant = row?.grant ?? grantsOf(entity, groupId, this.#nowMs())[0] ?? entityId;
          return row === undefined ? [] : { ...ownedBy(home), groupId, entityId, grant, endMs };
        }),
      );
    });
  }

  #find(tx: Transaction, bound: MembershipBound): Membership | undefined {
    const home = this.#homeOf(tx, bound);
    // Only lists get here: nothing of a sealed namespace can be used.
    if (home !== undefined && isBehindSeal(home)) return { entityId: bound.entityId, endMs: bound.endMs };
    return home && inNamespace(tx, home, () => this.membership(tx, bound));
  }

  #homeOf(tx: Transaction, bound: Owned): Namespace | undefined {
    const home = this.#namespaces.tree(tx, "read").ownerOf(bound);
    return home?.closing ? undefined : home;
  }
}

/** Returns the whole seconds until the end of a bound. Throws `LogicalError` if there is none left. */
export function secondsUntil(endMs: number, nowMs: number): number {
  const left = Math.floor((endMs - Math.floor(nowMs)) / 1000);
  if (left < 1) throw refused("the group membership that allows this has ended, or ends within a second");
  return left;
}

/** Returns the warning for a token or a lease that a bound has shortened. */
export function boundWarning(endMs: number): string {
  return `the lease ends at ${formatTimestamp(endMs)}, with the group membership that allows it`;
}

function leasePath({ groupId, entityId }: Named, leaseId: string): string {
  return `${MEMBER_LEASES}${groupId}/${entityId}/${createHash("sha256").update(leaseId).digest("hex").slice(0, 32)}`;
}
