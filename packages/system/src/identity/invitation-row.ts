/** An invitation as it is stored, and the checks that each use of its link makes (ADR 88). */
import type { BarrierView } from "@strongroom/barrier";
import { type Namespace, namespaceOf, ownedBy } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Entity } from "@strongroom/core/identity";
import type { Mount } from "@strongroom/core/mounts";
import { clientSubjects, type LoginStart } from "@strongroom/core/token";
import {
  creatorEntities,
  type Delegation,
  JsonRow,
  type LogicalStorage,
  lowerCase,
  type PasswordHooks,
} from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

export type InvitationServices = Pick<CoreServices, "identities" | "mounts" | "policies" | "standing" | "tokens">;

export interface InvitationRow {
  readonly mountUuid: string;
  readonly entityId: string;
  /** The SHA-256 of the link's secret, in hexadecimal. */
  readonly secretHash: string;
  readonly createdMs: number;
  readonly expiresMs: number;
  /** The name by which the invited person knows the inviter. */
  readonly inviter: string;
  readonly delegation: Delegation;
  /** The inviter's operation on the user: `create` for the first link, and `update` for a later one. */
  readonly operation: "create" | "update";
  /** The latest cutoffs of the namespace and of those above it, when the link was made. */
  readonly seen: readonly { readonly namespaceId?: string; readonly seenMs: number }[];
  /** Missing before cluster version 13. */
  readonly start?: LoginStart;
}

/** An auth method that stores passwords, with its rows. */
export interface PasswordLogin {
  readonly mount: Mount;
  readonly hooks: PasswordHooks;
  readonly storage: LogicalStorage;
}

/** An invitation whose user still has no password. */
export interface Invitation extends PasswordLogin {
  readonly name: string;
  readonly row: InvitationRow;
}

export interface InvitationState {
  readonly state: "ended" | "expired" | "open";
  /** Empty unless it has ended. */
  readonly reason: string;
}

export const INVITATION_PATH = "identity/invitation/";
const FOLDER = "invitation/";
const NAME_MAX = 256;
const ROW = new JsonRow<InvitationRow>("an invitation", { version: 1 });

/** Deletes the row if `row` is undefined. */
export function storeInvitation(view: BarrierView, name: string, row: InvitationRow | undefined): void {
  if (row !== undefined) ROW.write(view, rowPath(name), row);
  else if (name.length <= NAME_MAX) view.delete(rowPath(name));
}

/** Returns the names of all rows in ascending order. `findInvitation` may find nothing for some of them. */
export async function invitedNames(view: BarrierView): Promise<readonly string[]> {
  return (await view.list(FOLDER)).map(decodeURIComponent).sort();
}

export function passwordLoginOf(
  { mounts }: Pick<CoreServices, "mounts">,
  tx: Transaction,
  mount: Mount | undefined,
): PasswordLogin | undefined {
  const hooks = mount?.backend.passwords;
  return mount && hooks && { mount, hooks, storage: mounts.storage(tx, mount) };
}

/** Ignores a row whose user is deleted, or has got a password from an operator. */
export function findInvitation(
  services: Pick<CoreServices, "identities" | "mounts">,
  tx: Transaction,
  name: string,
): Invitation | undefined {
  const row = name.length > NAME_MAX ? undefined : ROW.read(services.identities.rows.view(tx), rowPath(name));
  if (row === undefined || !services.mounts.isEnabled(tx, row.mountUuid)) return undefined;
  const login = passwordLoginOf(services, tx, services.mounts.table(tx, "read").byUuid.get(row.mountUuid));
  return login?.hooks.stateOf(login.storage, name) === "invited" ? { ...login, name, row } : undefined;
}

/** Returns the entity that the invitation has created, unless it is gone or stands for another login too. */
export function invitedEntity(
  { identities }: Pick<CoreServices, "identities">,
  tx: Transaction,
  { name, row, mount }: Invitation,
): Entity | undefined {
  const entity = identities.entities.get(tx, row.entityId);
  const [alias, ...others] = entity?.aliases ?? [];
  const isOwn = alias?.name === name && alias.mountAccessor === mount.entry.accessor && others.length === 0;
  return isOwn && entity?.mergedIds.length === 0 ? entity : undefined;
}

export function stateOfInvitation(
  services: InvitationServices,
  tx: Transaction,
  invitation: Invitation,
  nowMs: number,
): InvitationState {
  if (nowMs >= invitation.row.expiresMs) return { state: "expired", reason: "" };
  const reason = whyEnded(services, tx, invitation) ?? "";
  return { state: reason === "" ? "open" : "ended", reason };
}

export function seenCutoffs({ tokens }: InvitationServices, tx: Transaction, here: Namespace): InvitationRow["seen"] {
  const seen = [];
  for (let at: Namespace | undefined = here; at !== undefined; at = at.parent)
    seen.push({ ...ownedBy(at), seenMs: tokens.cutoffs.latestMs(tx, ownedBy(at)) });
  return seen;
}

function whyEnded(services: InvitationServices, tx: Transaction, invitation: Invitation): string | undefined {
  const { name, row, mount } = invitation;
  const isCutOff = (names: Parameters<typeof clientSubjects>[0]): boolean =>
    row.seen.some((each) => services.tokens.cutoffs.hasEnded(tx, { ...each, subjects: clientSubjects(names) }));
  const entity = invitedEntity(services, tx, invitation);
  if (entity === undefined) return "the person's entity is deleted or merged, or its aliases have changed";
  if (entity.disabled || isCutOff({ tokens: [], entityIds: [entity.id], roles: [] }))
    return "the person is disabled or was offboarded";
  const { start = { issuedAt: 0, login: undefined } } = row;
  if (
    services.tokens.loginEnds.isInterrupted(tx, row.mountUuid, start) ||
    services.identities.predatesRestore(tx, namespaceOf(tx), { entityId: entity.id, issuedAt: start.issuedAt })
  )
    return "the person's user, entity or auth method has been deleted since";
  const creator = row.delegation.origin?.creator;
  if (isCutOff({ tokens: creator?.accessors ?? [], entityIds: creatorEntities(creator), roles: creator?.roles ?? [] }))
    return "the inviter was offboarded";
  const mode = tx.readOnly ? "read" : "write";
  const { stopped, bounds } = services.standing.mandateOf(tx, row.delegation, mode);
  if (stopped !== undefined) return `the inviter's authority has ended: ${stopped}`;
  // The request has passed its gates and parameter rules, so only the capabilities count now.
  const isGranted = (prefix: string, capability: string): boolean =>
    bounds.every(({ policies, templates, home }) =>
      services.policies
        .acl(tx, policies, templates, mode, home)
        .capabilities(prefix + name, prefix + name, { prefix, respell: lowerCase })
        .some((each) => each === capability || each === "root"),
    );
  const mayInvite = isGranted(INVITATION_PATH, "update") && isGranted(`${mount.entry.path}users/`, row.operation);
  return mayInvite ? undefined : "the inviter's policies no longer allow it";
}

function rowPath(name: string): string {
  return FOLDER + encodeURIComponent(name.toWellFormed());
}
