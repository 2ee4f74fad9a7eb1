/** Creates an invitation with its user and its entity in one command, or replaces the link of one. */
import { randomBase62 } from "@strongroom/core/common";
import { aclPathOf, type CoreServices, type SystemContext, targetOf } from "@strongroom/core/endpoint";
import { type Entity, newEntity, requireRankFor } from "@strongroom/core/identity";
import { AUTH_PREFIX, type Mount } from "@strongroom/core/mounts";
import { checkApproved } from "@strongroom/core/policies";
import { denied, formatTimestamp, invalidField, type LogicalError, refused } from "@strongroom/logical";
import { fromUtf8, trimAround } from "@strongroom/runtime";
import { sha256Hex } from "@strongroom/runtime/node";
import type { Transaction } from "@strongroom/storage";
import { authMountsOf, personOf } from "../access/login-names.ts";
import {
  findInvitation,
  type Invitation,
  type InvitationServices,
  invitedEntity,
  type PasswordLogin,
  passwordLoginOf,
  seenCutoffs,
  storeInvitation,
} from "./invitation-row.ts";
import { aliasNameAt } from "./mount-alias.ts";

export interface InvitationWish {
  readonly name: string;
  /** The path of the auth method below `auth/`. Empty for the default. */
  readonly mount: string;
  readonly ttlSeconds: number;
}

interface Invited {
  readonly invitation: Invitation;
  readonly secret: string;
  readonly warnings: readonly string[];
}

/** A cutoff is kept for at least 32 days, and must outlast the links that it ends. */
const TTL_SECONDS_MAX = 30 * 86_400;
const SECRET_CHARACTERS = 43;
const DEFAULT_MOUNT = `${AUTH_PREFIX}userpass/`;
/** Parameter rules judge an invitation like a write of the user that sets only its password. */
const PASSWORD_ONLY = new Map([["password", [""]]]);

/** Throws `LogicalError`. */
export async function invite(
  services: InvitationServices,
  context: SystemContext,
  wish: InvitationWish,
): Promise<Invited> {
  const { transaction: tx, nowMs, namespace, token } = context;
  if (wish.ttlSeconds < 1 || wish.ttlSeconds > TTL_SECONDS_MAX)
    throw invalidField("ttl must be from 1 second to 30 days");
  const earlier = findInvitation(services, tx, wish.name);
  const login = passwordLoginOf(services, tx, mountFor(services, tx, wish, earlier));
  if (login === undefined) throw noPasswordLogin(services, tx, wish);
  const name = login.hooks.nameOf(wish.name);
  const operation = earlier === undefined ? "create" : "update";
  requireRightOnUser(services, context, `${login.mount.entry.path}users/${name}`, operation);
  if (earlier === undefined) await requireUnused(services, context, name);
  const known = earlier && reinvited(services, tx, earlier, login);
  if (known !== undefined) requireRankFor(services.identities, tx, context.bearer, known);
  const origin = context.origin();
  const delegation = await services.standing.delegate(tx, token, origin);
  const seen = seenCutoffs(services, tx, namespace);
  const start = services.tokens.loginEnds.start(tx, login.mount.entry.uuid, `users/${name}`);
  const { entity: own } = context.identity;
  const inviter = own === undefined ? token.displayName : personOf(authMountsOf({ services, tx }, namespace), own);
  const entity = known ?? addPerson(services, context, login, name);
  const secret = fromUtf8(randomBase62(context.entropy, SECRET_CHARACTERS));
  const createdMs = Math.floor(nowMs);
  const expiresMs = createdMs + wish.ttlSeconds * 1000;
  const ids = { mountUuid: login.mount.entry.uuid, entityId: entity.id, secretHash: sha256Hex(secret) };
  const row = { ...ids, createdMs, expiresMs, inviter, delegation, operation, seen, start } as const;
  storeInvitation(services.identities.rows.view(tx), name, row);
  const endMs = Math.min(...(origin.bounds ?? []).map((bound) => bound.endMs));
  const warning = () => `the link ends at ${formatTimestamp(endMs)}, with the group membership that allows it`;
  return { invitation: { ...login, name, row }, secret, warnings: endMs < expiresMs ? [warning()] : [] };
}

/** Returns the auth method that an invitation is for. Undefined if none or several are possible. */
export function mountFor(
  services: Pick<CoreServices, "mounts">,
  tx: Transaction,
  { mount }: Pick<InvitationWish, "mount">,
  earlier: Invitation | undefined,
): Mount | undefined {
  const all = passwordMounts(services, tx);
  if (mount !== "") return all.find(({ entry }) => entry.path === pathOf(mount));
  return earlier?.mount ?? (all.length === 1 ? all[0] : all.find(({ entry }) => entry.path === DEFAULT_MOUNT));
}

function passwordMounts({ mounts }: Pick<CoreServices, "mounts">, tx: Transaction): readonly Mount[] {
  return [...mounts.table(tx, "read").byPath.values()].filter(({ backend }) => backend.passwords !== undefined);
}

function pathOf(mount: string): string {
  return `${AUTH_PREFIX}${trimAround(mount, "/")}/`;
}

function noPasswordLogin(services: InvitationServices, tx: Transaction, { mount }: InvitationWish): LogicalError {
  if (mount === "" && passwordMounts(services, tx).length > 1)
    return refused("several auth methods store passwords: choose one as the mount");
  const path = mount === "" ? DEFAULT_MOUNT : pathOf(mount);
  if (services.mounts.table(tx, "read").byPath.get(path)) return refused(`${path} stores no passwords`);
  return refused(`there is no auth method at ${path}: enable userpass there`, "no_password_login");
}

/** A later link leads to a user that others may have given access since, so it needs the right to change that user. */
function requireRightOnUser(
  { mounts, policies }: InvitationServices,
  { transaction: tx, bearer, approval }: SystemContext,
  path: string,
  operation: "create" | "update",
): void {
  const acl = policies.aclWith(tx, bearer.entry, bearer.identity, "write");
  const asked = aclPathOf(targetOf([], mounts.table(tx, "read"), path), path, (mount) => mounts.storage(tx, mount));
  if (checkApproved(acl, { ...asked, operation, parameters: PASSWORD_ONLY }, approval).outcome === "allowed") return;
  throw denied(`this invitation also needs ${operation} on ${path}`);
}

/** Commands find a person by the name of any login, so a name at another auth method is taken too. */
async function requireUnused(services: InvitationServices, context: SystemContext, name: string): Promise<void> {
  const { transaction: tx, namespace } = context;
  const { entities } = services.identities;
  const taken = (what: string) => refused(`${what} exists already: an invitation is only for a new name`);
  for (const [accessor, mount] of authMountsOf({ services, tx }, namespace)) {
    await tx.pacer.step();
    const { path } = mount.entry;
    const login = passwordLoginOf(services, tx, mount);
    if (login && login.hooks.stateOf(login.storage, name) !== "absent") throw taken(`the user ${path}users/${name}`);
    const { ownerIds, hasLookalike } = entities.aliasNames.match(tx, aliasNameAt(services, context, accessor, name));
    if (ownerIds.length > 0 || hasLookalike) throw taken(`an entity with the alias ${name} of ${path}`);
  }
  if (entities.byName(tx, name) !== undefined) throw taken(`the entity ${name}`);
}

function reinvited(services: InvitationServices, tx: Transaction, earlier: Invitation, login: PasswordLogin): Entity {
  const { name, mount } = earlier;
  if (mount.entry.uuid !== login.mount.entry.uuid)
    throw refused(`${name} is invited to ${mount.entry.path}: withdraw that invitation first`);
  const entity = invitedEntity(services, tx, earlier);
  if (entity === undefined)
    throw refused(`the entity of ${name} is deleted or merged, or its aliases have changed: withdraw the invitation`);
  if (entity.disabled) throw refused(`the entity of ${name} is disabled: enable it, or withdraw the invitation`);
  return entity;
}

function addPerson(services: InvitationServices, context: SystemContext, login: PasswordLogin, name: string): Entity {
  const { transaction: tx, entropy, nowMs } = context;
  const { entities } = services.identities;
  const mountAccessor = login.mount.entry.accessor;
  const entity = { ...newEntity(tx, entities, { aliasName: name, mountAccessor, entropy, nowMs }), name };
  entities.save(tx, undefined, entity);
  login.hooks.addInvited(login.storage, name);
  return entity;
}
