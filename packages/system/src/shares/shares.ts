/** `sys/shares/FOLDER/ROLE:HOLDER`: the folder comes first, so that one rule can let a team lead share it. */

import { defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { escapedPolicies, judgeMove, lastingAcl, type SharedFolder } from "@strongroom/core/shares";
import {
  type Fields,
  invalidField,
  isChoice,
  type LogicalResponse,
  type Operation,
  type Touch,
  withWarnings,
} from "@strongroom/logical";
import type { ReviewServices } from "../access/review.ts";
import { expiryOf, SETTING_FIELDS } from "../policies/policy-settings.ts";
import { applicationShares, connectApplication, endApplication } from "./application.ts";
import { type CredentialWish, credentialTouch } from "./application-credential.ts";
import { requireGiver, requireOtherNames, touchesOfShare } from "./giver.ts";
import { lookUp, type Named, namedBy, noHolder, requireNamed } from "./named-share.ts";
import { changeOfShare } from "./protection-change.ts";
import { protectionList } from "./protection-list.ts";
import { putShare } from "./put-share.ts";
import { approverConditions } from "./share-conditions.ts";
import { type CurrentHolder, type Scope, searchHolder } from "./share-holders.ts";
import { folderAt, holderBody, shareBody, shareList } from "./share-list.ts";
import { unprotectedInputs } from "./unprotected-inputs.ts";

const CREDENTIALS = ["token", "approle", "kubernetes", "github", "gitlab"] as const;

const FIELDS = {
  path: {
    type: "string",
    description:
      "The folder with its mount, then viewer, proposer, editor or approver, a colon, and the holder: secret/shop/viewer:ann. A list takes only the folder.",
    default: "",
  },
  ttl: {
    type: "duration",
    description: "The time after which the share, or else the credential, ends. By default it lasts.",
  },
  expiration: SETTING_FIELDS.expiration,
  merge: {
    type: "bool",
    description:
      "Keep a later end that the holder has. A share without an end also replaces the holder's other roles, which needs delete on those.",
    default: false,
  },
  credential: {
    type: "string",
    choices: CREDENTIALS,
    description:
      "For the holder application:NAME: create the application unless the folder has it, and return a new token, a role_id and a secret_id, or the role that admits the subject.",
    default: "",
  },
  auth_path: {
    type: "string",
    description: "The path of the credential's auth method. By default it is the value of credential.",
    default: "",
  },
  subject: {
    type: "string",
    description:
      "Who may log in: NAMESPACE/ACCOUNT for kubernetes, REPOSITORY_ID[@BRANCH] for github, PROJECT_ID for gitlab.",
    default: "",
  },
  find: {
    type: "string",
    description:
      "For a list: also return the holder that this name stands for, as found. It also takes application:NAME.",
    default: "",
  },
  inputs: {
    type: "bool",
    description:
      "For a list: also return the unprotected folders that the consumers of this one read, as unprotected_inputs.",
    default: false,
  },
  destination: {
    type: "string",
    meaning: "folder",
    description: "For a list: also return the obstacles to a move of the folder to this path, other than its secrets.",
    default: "",
  },
  name: { type: "string", description: "With destination: only this secret of the folder moves.", default: "" },
} as const;

type WriteFields = Pick<Fields<typeof FIELDS>, "get" | "has">;

export function sharesPath(services: ReviewServices): SystemPath {
  const scopeOf = ({ transaction: tx }: Pick<SystemContext, "transaction">): Scope => ({ services, tx });
  return defineSystemPath({
    pattern: "shares/*path",
    withoutTrash: "It ends access on purpose. Sharing the folder again gives the same.",
    object: { noun: "share", list: "shares/*path", computed: ["folder", "role", "holder", "created_by", "end_time"] },
    effect: {
      class: "access",
      rehearses: true,
      sharesRows: "one row lists the shares of a holder",
      touches: (context, fields, operation) => [
        ...touchesOf(namedBy(scopeOf(context), fields.get("path")), operation),
        ...(fields.get("credential") === "" ? [] : [credentialTouch(credentialOf(fields))]),
      ],
      changes: (context, fields, operation) =>
        changeOfShare(scopeOf(context), namedBy(scopeOf(context), fields.get("path")), operation),
    },
    access: "policy",
    returnsSecrets: ["role_id", "secret_id"],
    conditions: approverConditions(services),
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show a share.",
        handler: (context, fields) => {
          const named = namedBy(scopeOf(context), fields.get("path"));
          const { holder, stored } = lookUp(scopeOf(context), named);
          const share = stored.at(-1);
          return named && holder && share
            ? { kind: "data", data: shareBody(scopeOf(context), named.mount, share, holder) }
            : { kind: "not-found" };
        },
      },
      list: {
        summary: "List the shares of a folder, of its subfolders and of the folders around it.",
        handler: (context, fields) => listShares(services, context, fields),
      },
      update: {
        summary: "Share a folder, or name an approver of its changes.",
        handler: (context, fields) => writeShare(services, context, fields),
      },
      delete: {
        summary: "End a share.",
        handler: (context, fields) => endShare(services, context, fields),
      },
    },
    synopsis: "The shares of the folders of KV engines.",
    description:
      "A holder is the name or the ID of a person or a group, optionally after person:, entity: or group:, or policy:NAME for all " +
      "that hold a policy. The client's own policies must allow what it gives; with sudo on this path, it can also give capabilities that it lacks. " +
      "A delete for application:NAME also ends the credentials of an application without other shares.",
  });
}

/** Throws `LogicalError`. */
function writeShare(services: ReviewServices, context: SystemContext, fields: WriteFields): Promise<LogicalResponse> {
  const named = requireNamed({ services, tx: context.transaction }, fields.get("path"));
  if (fields.get("credential") !== "") {
    if (fields.has("expiration")) throw invalidField("a credential takes ttl, and no expiration");
    return connectApplication(services, context, named, credentialOf(fields));
  }
  return putShare(services, context, named, {
    askedMs: expiryOf(fields, context.nowMs, "share")?.atMs,
    endText: fields.get("expiration")?.asString(),
    merges: fields.get("merge"),
  });
}

/** Throws `LogicalError`. */
async function endShare(
  services: ReviewServices,
  context: SystemContext,
  fields: WriteFields,
): Promise<LogicalResponse> {
  const scope = { services, tx: context.transaction };
  const given = requireNamed(scope, fields.get("path"));
  const ofApplication = await applicationShares(scope, given);
  const warnings: string[] = [];
  for (const named of ofApplication.length > 0 ? ofApplication : [given]) {
    const holder = await deleteShare(services, context, named);
    if (holder === undefined) warnings.push(noHolder(named));
    else if (named !== given) warnings.push(...(await endApplication(services, context, holder.id)));
  }
  return withWarnings({ kind: "empty" }, warnings);
}

/** Returns the holder, if the name has one. */
async function deleteShare(
  services: ReviewServices,
  context: SystemContext,
  named: Named,
): Promise<CurrentHolder | undefined> {
  const { transaction: tx } = context;
  // Without its last approver, a folder gives its editors more.
  if (named.role === "approver") await requireGiver(services, context, named);
  const { holder, stored } = lookUp({ services, tx }, named);
  if (holder) await requireOtherNames(services, context, named, { holder, operation: "delete" });
  for (const share of stored) services.shares.delete(tx, share);
  return holder;
}

async function listShares(
  services: ReviewServices,
  context: SystemContext,
  fields: Fields<typeof FIELDS>,
): Promise<LogicalResponse> {
  const { transaction: tx } = context;
  const scope = { services, tx };
  const [from, to] = [folderAt(scope, fields.get("path")), folderAt(scope, fields.get("destination"))];
  const holder = fields.get("find") === "" ? undefined : await searchHolder(scope, fields.get("find"), from);
  const name = fields.get("name");
  const mover = (only?: "lasting") =>
    only ? lastingAcl(services, tx, context.bearer) : services.policies.aclOf(tx, context.token, "read");
  const ends = from &&
    to && { from: { ...from, folder: from.folder + name }, to: name ? { ...to, folder: to.folder.slice(0, -1) } : to };
  const data = {
    ...(await shareList(scope, fields.get("path"))),
    credentials: CREDENTIALS,
    ...(await protectionList(scope, from)),
    ...(from &&
      fields.get("inputs") && {
        unprotected_inputs: await unprotectedInputs(scope, from, { acl: mover(), nowMs: context.nowMs }),
      }),
    // The command of 0.7.0 sends `merge` only to a server that has this member.
    former_approvers: [],
    ...(holder && {
      found: {
        ...holderBody(holder),
        shares: services.shares.of(tx, holder).length,
        group_ids: from ? await sharedGroupsOf(scope, holder, from) : [],
      },
    }),
    ...(ends && {
      obstacles: (await judgeMove(services, tx, mover, ends)).obstacles.map(({ text }) => text),
      left_policies: await escapedPolicies(services, tx, ends, [{ role: "editor", folder: ends.to.folder }]),
      in_child_namespace: context.namespace.parent !== undefined,
    }),
  };
  return { kind: "data", data };
}

/** Returns the groups of a holder that have a share of the folder, or of one above or below it. */
async function sharedGroupsOf(
  { services, tx }: Scope,
  { kind, id }: CurrentHolder,
  place: SharedFolder,
): Promise<string[]> {
  const { entities, groups } = services.identities;
  const member = kind === "entity" ? entities.get(tx, id) : { groupIds: kind === "group" ? [id] : [] };
  const { direct, inherited } = groups.ofEntity(tx, member ?? { groupIds: [] });
  const shared = new Set((await services.shares.reaching(tx, place)).map(({ holder }) => holder.id));
  return [...direct, ...inherited].flatMap((group) => (shared.has(group.id) ? group.id : []));
}

/** Throws `LogicalError`. */
function credentialOf(fields: WriteFields): CredentialWish {
  const kind = fields.get("credential");
  if (!isChoice(FIELDS.credential, kind)) throw invalidField(`credential must be one of ${CREDENTIALS.join(", ")}`);
  const subject = fields.get("subject");
  if (subject !== "" && (kind === "token" || kind === "approle")) throw invalidField(`${kind} takes no subject`);
  return { kind, subject, authPath: fields.get("auth_path") || kind, ttlSeconds: fields.get("ttl") ?? 0 };
}

function touchesOf(named: Named | undefined, asked: Operation): readonly Touch[] {
  const gives = asked === "update" || (asked === "delete" && named?.role === "approver");
  return named && gives ? touchesOfShare(named) : [];
}
