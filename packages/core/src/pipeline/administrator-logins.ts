/** Collects all that decides who logs in as an administrator, apart from the rows of the auth methods. */
import { administratorsGroup } from "../identity/administrators.ts";
import type { Entity } from "../identity/entity.ts";
import type { Group } from "../identity/group.ts";
import { identityOf } from "../identity/identities.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { Mount } from "../mounts/mount-table.ts";
import type { Attempt } from "./request-state.ts";

type Scope = Pick<Attempt, "services" | "tx">;

/** Two results are deeply equal unless something has changed. */
interface Logins {
  /** The auth methods of their aliases, by accessor. */
  readonly methods: ReadonlyMap<string, MountEntry | undefined>;
  readonly groups: readonly unknown[];
  readonly policies: readonly unknown[];
  readonly members: ReadonlyMap<string, unknown>;
}

/** Undefined if the cluster has no group of administrators. */
export async function administratorLogins(scope: Scope): Promise<Logins | undefined> {
  const { services, tx } = scope;
  const { identities, mounts, policies } = services;
  const top = administratorsGroup(identities, tx);
  if (top === undefined) return undefined;
  const groups = new Map([[top.id, top]]);
  const entities = new Map<string, Entity>();
  for (const group of groups.values()) {
    for (const id of group.memberGroupIds) {
      const child = groups.has(id) ? undefined : identities.groups.get(tx, id);
      if (child !== undefined) groups.set(id, child);
    }
    for (const id of await identities.groups.someMemberIds(tx, group.id, Number.MAX_SAFE_INTEGER)) {
      const entity = tx.unguarded(() => identities.entities.get(tx, id));
      if (entity !== undefined) entities.set(id, entity);
      await tx.pacer.step();
    }
  }
  const byAccessor = new Map([...mounts.changedTable(tx).byPath.values()].map((each) => [each.entry.accessor, each]));
  const members = new Map<string, unknown>();
  for (const entity of entities.values()) {
    members.set(
      entity.id,
      tx.unguarded(() => loginOf(scope, entity, { groups, byAccessor })),
    );
    await tx.pacer.step();
  }
  const aliases = [
    ...[...groups.values()].flatMap(({ alias }) => alias ?? []),
    ...[...entities.values()].flatMap((entity) => entity.aliases),
  ];
  return {
    methods: new Map(aliases.map(({ mountAccessor }) => [mountAccessor, byAccessor.get(mountAccessor)?.entry])),
    // To be put into a further group is no change of a login.
    groups: [...groups.values()].map(({ parentIds: _parents, ...group }) => group),
    policies: top.policies.map((name) => policies.stored(tx, name)),
    members,
  };
}

function loginOf(
  { services: { identities, mounts }, tx }: Scope,
  entity: Entity,
  known: { readonly groups: ReadonlyMap<string, Group>; readonly byAccessor: ReadonlyMap<string, Mount> },
): unknown {
  const { mfa } = identities;
  const { name, metadata, policies, disabled, aliases, mergedIds, groupIds, groupEndsMs } = entity;
  const { direct, inherited } = identities.groups.ofEntity(tx, entity);
  const identity = identityOf(entity, [...direct, ...inherited]);
  const ownGroupIds = groupIds.filter((id) => known.groups.has(id));
  return {
    entity: { name, metadata, policies, disabled, aliases, mergedIds },
    memberships: new Map(ownGroupIds.map((id) => [id, groupEndsMs?.[id]])),
    enrolments: Object.values(mfa.settings(tx).methods).flatMap((method) =>
      method.type === "totp" ? (mfa.secret(tx, method, entity.id)?.secret ?? []) : [],
    ),
    logins: aliases.map((alias) => {
      const mount = known.byAccessor.get(alias.mountAccessor);
      const user = mount?.backend.passwords?.stateOf(mounts.storage(tx, mount), alias.name);
      return mount && { user, factors: mfa.requirements(tx, mount.info, identity) };
    }),
  };
}
