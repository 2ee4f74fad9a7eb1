/** Gives each object of the administrators another name if the source uses its present one (ADR 122). */
import { allowsByPattern, policiesOf, policyPath } from "./access-model.ts";
import {
  ADMINISTRATOR_NAMES,
  type AdministratorLogin,
  type Administrators,
  type Ends,
  LOCAL_NAMES,
} from "./administrators.ts";
import { type Inventory, mountPathOf } from "./inventory.ts";
import { type Item, type Kind, strings } from "./kind.ts";
import { change, loginCommand, type Room } from "./room.ts";
import { AUTH_MOUNTS, ENTITIES, ENTITY_ALIASES, GROUPS, POLICY } from "./system-kinds.ts";

export function renameEntities({ from, to }: Ends, { entities }: Administrators, room: Room): void {
  const atSource = new Set(namesIn(from, ENTITIES));
  for (const entity of entities.filter((each) => atSource.has(nameOf(each)))) {
    const taken = new Set([...atSource, ...namesIn(to, ENTITIES)]);
    const name = freeName(`${nameOf(entity)}-strongroom`, (each) => taken.has(each));
    change({ to, room }, entity, { name });
    room.notices.push(`The source has an entity ${nameOf(entity)}, so that of the administrator is called ${name}.`);
  }
}

/** A group stays if a policy here names it, because the source's group would take its place there. */
export function renameGroup({ from, to, record }: Ends, { group }: Administrators, room: Room): void {
  const atSource = namesIn(from, GROUPS);
  if (group === undefined || !atSource.includes(nameOf(group))) return;
  const policies = madeHere({ to, record }).filter(({ kind }) => kind === POLICY);
  if (policies.some(({ body }) => String(body["policy"]).toLowerCase().includes(nameOf(group)))) return;
  const taken = [...atSource, ...namesIn(to, GROUPS)];
  const name = freeName(LOCAL_NAMES.group, (each) => taken.includes(each));
  change({ to, room }, group, { name });
  room.notices.push(`The source has a group ${nameOf(group)}, so that of the administrators is called ${name}.`);
}

/** A policy stays if the import's token holds it directly, or another object here gives it: these would lose it. */
export function renamePolicy({ from, to, record, caller }: Ends, { group, policy }: Administrators, room: Room): void {
  if (group === undefined || policy === undefined) return;
  const atSource = [...from.items.values()];
  const named = new Set(atSource.flatMap((item) => (item.kind === POLICY ? item.path : policiesOf(item))));
  if (!named.has(policy.path) && !atSource.some((item) => allowsByPattern(item, policy))) return;
  const holders = madeHere({ to, record }).filter((item) => policiesOf(item).includes(policy.path));
  if (caller?.policies.includes(policy.name) || holders.some(({ path }) => path !== group.path)) return;
  const text = policy.body["policy"];
  const name = freeName(LOCAL_NAMES.policy, (each) => {
    // An interrupted import may have written the copy already.
    const here = to.items.get(policyPath("", each));
    return named.has(policyPath("", each)) || (here !== undefined && here.body["policy"] !== text);
  });
  change({ to, room }, { ...policy, name, path: policyPath("", name) }, { policy: text });
  const policies = strings(group.body["policies"]).map((each) => (each === policy.name ? name : each));
  change({ to, room }, group, { policies });
  room.writes.push({ path: policy.path });
  to.items.delete(policy.path);
  room.notices.push(
    `The source has or allows a policy ${policy.name}, so that of the administrators is called ${name}. A token that was created with the old name loses it.`,
  );
}

/** An auth method that other people use too stays, and is shared with the source's users. */
export function moveLogins({ from, to, record }: Ends, { logins }: Administrators, room: Room): void {
  const methods = [...from.items.values(), ...to.items.values()].filter(({ kind }) => kind === AUTH_MOUNTS);
  for (const [mount, own] of Map.groupBy(logins, (login) => login.mount)) {
    const isWanted = methods.some((each) => each !== mount && each.selected && overlap(each.name, mount.name));
    const isOwn = record.get(mount.path) === undefined && mount.body["type"] === "userpass" && servesOnly(own, to);
    if (!isWanted || !isOwn) continue;
    const name = freeName(ADMINISTRATOR_NAMES.group, (each) => methods.some((other) => overlap(other.name, each)));
    const moved = { ...mount, name, path: `sys/auth/${name}` };
    // The login page offers the first listed method, which should be that of the source's users.
    change({ to, room }, mount, { listing_visibility: "hidden" }, `${mount.path}/tune`);
    room.writes.push({ path: "sys/remount", body: { from: mountPathOf(mount), to: mountPathOf(moved) } });
    for (const item of [...to.items.values()].filter((each) => each.mount === mountPathOf(mount))) {
      const path = mountPathOf(moved) + item.path.slice(item.mount.length);
      to.items.delete(item.path);
      to.items.set(path, { ...item, mount: mountPathOf(moved), path });
    }
    to.items.delete(mount.path);
    to.items.set(moved.path, moved);
    const user = own.length === 1 && own[0] ? nameOf(own[0].alias) : "NAME";
    room.notices.push(
      `The source's users get auth/${mount.name}/. This cluster's administrators keep their passwords and tokens, and log in with: ${loginCommand(moved, user)}`,
    );
  }
}

/** True if the auth method of these logins has no other user and no other alias. */
function servesOnly(logins: readonly AdministratorLogin[], { items }: Inventory): boolean {
  const own = new Set(logins.flatMap(({ alias, user }) => [alias.path, user?.path]));
  const isOfMount = ({ kind, mount, body }: Item): boolean =>
    logins.some((login) =>
      kind === ENTITY_ALIASES ? body["mount_accessor"] === login.mount.id : mount === mountPathOf(login.mount),
    );
  return [...items.values()].filter(isOfMount).every(({ path }) => own.has(path));
}

function madeHere({ to, record }: Pick<Ends, "record" | "to">): readonly Item[] {
  const imported = record.sourcePaths();
  return [...to.items.values()].filter(({ path }) => !imported.has(path));
}

function namesIn({ items }: Inventory, wanted: Kind): string[] {
  return [...items.values()].filter(({ kind, namespace }) => kind === wanted && namespace === "").map(nameOf);
}

function nameOf({ body }: Item): string {
  return String(body["name"]).toLowerCase();
}

/** True if one of two mounts would lie inside the other. */
function overlap(one: string, other: string): boolean {
  return `${one}/`.startsWith(`${other}/`) || `${other}/`.startsWith(`${one}/`);
}

function freeName(wish: string, isTaken: (name: string) => boolean): string {
  let name = wish;
  for (let number = 2; isTaken(name); number++) name = `${wish}-${number}`;
  return name;
}
