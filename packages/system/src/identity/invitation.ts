/** `identity/invitation`: invites people, and lists and withdraws the invitations. */
import {
  defineSystemPath,
  type SystemContext,
  type SystemPath,
  type SystemTouchContext,
} from "@strongroom/core/endpoint";
import { AUTH_PREFIX } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import {
  type FieldSchemas,
  type Fields,
  formatTimestamp,
  type LogicalResponse,
  type Operation,
  type Touch,
  withWarnings,
} from "@strongroom/logical";
import { LIST_FIELDS, listPage } from "./identity-fields.ts";
import {
  findInvitation,
  type Invitation,
  type InvitationServices,
  type InvitationState,
  invitedEntity,
  invitedNames,
  stateOfInvitation,
  storeInvitation,
} from "./invitation-row.ts";
import { invite, mountFor } from "./invite.ts";

const FIELDS = {
  name: { type: "string", description: "The name with which the person will log in; case-insensitive.", default: "" },
  mount: {
    type: "string",
    description: "The path of the auth method below auth/ (default: userpass, or the only one that stores passwords).",
    default: "",
  },
  ttl: { type: "duration", description: "The lifetime of the link, at most 30 days.", default: 3 * 86_400 },
} as const satisfies FieldSchemas;

export function invitationPaths(services: InvitationServices): readonly SystemPath[] {
  const touches = (context: SystemTouchContext, fields: Fields<typeof FIELDS>, operation: Operation) =>
    touchesOf(services, context, fields, operation);
  return [
    defineSystemPath({
      pattern: "invitation",
      access: "policy",
      fields: LIST_FIELDS,
      operations: {
        list: {
          summary: "List the invited people who have no password yet.",
          async handler({ transaction: tx, nowMs }, page) {
            const found = new Map<string, Invitation>();
            for (const name of await invitedNames(services.identities.rows.view(tx))) {
              const invitation = findInvitation(services, tx, name);
              if (invitation !== undefined) found.set(name, invitation);
              await tx.pacer.step();
            }
            return await listPage(tx.pacer, [...found.keys()], page, (name) => {
              const invitation = found.get(name);
              return invitation && bodyOf(invitation, stateOfInvitation(services, tx, invitation, nowMs));
            });
          },
        },
      },
      synopsis: "The invitations that are not accepted.",
      description: "An invitation that has expired or ended stays in the list until it is withdrawn or replaced.",
    }),
    defineSystemPath({
      pattern: "invitation/:name",
      withoutTrash: "It revokes a link, and the person has stored nothing yet.",
      caseless: true,
      returnsSecrets: ["link_path", "secret"],
      access: "policy",
      fields: FIELDS,
      operations: {
        read: {
          summary: "Show an invitation, but not its link.",
          handler: ({ transaction: tx, nowMs }, fields) => {
            const found = findInvitation(services, tx, nameIn(fields));
            if (found === undefined) return { kind: "not-found" };
            return { kind: "data", data: bodyOf(found, stateOfInvitation(services, tx, found, nowMs)) };
          },
        },
        update: {
          summary: "Invite a person, or replace the link of an invitation.",
          effect: { class: "access", asksPolicies: true, touches },
          handler: (context, fields) => write(services, context, fields),
        },
        delete: {
          summary: "Withdraw an invitation, and delete its user and its entity.",
          effect: { class: "access", touches },
          handler: (context, fields) => withdraw(services, context, nameIn(fields)),
        },
      },
      synopsis: "Invite a person who has no login yet.",
      description:
        "Creates a user without a password and an entity of the same name, and returns the secret that sets the password once. " +
        "The token also needs create on the user's path, and update for a later link. link_path follows the address of a node.",
    }),
  ];
}

function nameIn(fields: Fields<typeof FIELDS>): string {
  return fields.get("name").toLowerCase();
}

function touchesOf(
  services: InvitationServices,
  { transaction: tx }: SystemTouchContext,
  fields: Fields<typeof FIELDS>,
  operation: Operation,
): readonly Touch[] {
  const name = nameIn(fields);
  const earlier = findInvitation(services, tx, name);
  const mount = mountFor(services, tx, { mount: fields.get("mount") }, earlier);
  const user = (done: Operation, below = ""): readonly Touch[] =>
    mount === undefined ? [] : [{ operation: done, path: `${mount.entry.path}users/${name}${below}` }];
  if (operation === "delete")
    return earlier ? [...user("delete"), { operation, path: `identity/entity/id/${earlier.row.entityId}` }] : [];
  if (earlier !== undefined) return [...user("update"), ...user("update", "/password")];
  const person = [`identity/entity/name/${name}`, "identity/entity-alias"];
  return [...user("create"), ...person.map((path) => ({ operation, path }))];
}

async function write(
  services: InvitationServices,
  context: SystemContext,
  fields: Fields<typeof FIELDS>,
): Promise<LogicalResponse> {
  const wish = { name: nameIn(fields), mount: fields.get("mount"), ttlSeconds: fields.get("ttl") };
  const { invitation, secret, warnings } = await invite(services, context, wish);
  const { name, row, mount, hooks } = invitation;
  const namespace = context.namespace.path.slice(0, -1);
  const query = namespace === "" ? "" : `?namespace=${encodeURIComponent(namespace)}`;
  const data = {
    ...bodyOf(invitation, { state: "open", reason: "" }),
    // A browser sends no fragment, so the secret reaches neither a proxy's log nor the server of a chat.
    link_path: `/ui/invitation/${encodeURIComponent(name)}${query}#${secret}`,
    password_change: hooks.whyUnchangeable(mount.info) === undefined,
    replaced: row.operation === "update",
    secret,
  };
  return withWarnings({ kind: "data", data }, warnings);
}

function withdraw(services: InvitationServices, { transaction: tx }: SystemContext, name: string): LogicalResponse {
  const { entities, groups, rows } = services.identities;
  const found = findInvitation(services, tx, name);
  const entity = found && invitedEntity(services, tx, found);
  storeInvitation(rows.view(tx), name, undefined);
  if (found === undefined)
    return { kind: "empty", warnings: ["this name has no invitation, or has accepted it: offboard a person who has"] };
  found.hooks.remove(found.storage, name);
  if (entity !== undefined) {
    entities.save(tx, entity, undefined);
    groups.touch(tx, entity.groupIds);
  }
  return { kind: "empty" };
}

function bodyOf({ name, row, mount }: Invitation, { state, reason }: InvitationState): JsonMembers {
  return {
    creation_time: formatTimestamp(row.createdMs),
    entity_id: row.entityId,
    expire_time: formatTimestamp(row.expiresMs),
    invited_by: row.inviter,
    mount: mount.entry.path.slice(AUTH_PREFIX.length, -1),
    name,
    reason,
    state,
  };
}
