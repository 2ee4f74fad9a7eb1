/** `roles/:name`: the application whose passwords are leased, or the roles and groups of new applications. */

import { applicationOf, newMark } from "@strongroom/cloud/engines";
import {
  checkChoice,
  definePath,
  type Fields,
  invalidField,
  type JsonNode,
  type OperationDefinition,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  refused,
  refusedField,
  updatedSettings,
} from "@strongroom/logical";
import { objectOf, textOf } from "@strongroom/network/provider";
import { fromUtf8, orUndefined } from "@strongroom/runtime";
import { PAUSED_FIELD } from "../common/cloud-objects.ts";
import { nameOf } from "../common/name-field.ts";
import { type Azure, CONFIG, type Connect, refuseOwnApplication } from "./config-row.ts";
import { applicationSettings, assignmentId, equip, objectsOf, type PersistedObjects } from "./principals.ts";
import { ROLE_SETTINGS, ROLES, type RoleSettings } from "./role-row.ts";

const LIST = { type: "json", meaning: "document", size: "medium" } as const;

const FIELDS = {
  name: { type: "string", description: "The name of the role." },
  ...ROLE_SETTINGS,
  azure_roles: {
    ...LIST,
    description: "A JSON list of the roles to assign, each with a scope and a role_id or role_name.",
  },
  azure_groups: { ...LIST, description: "A JSON list of the groups to join, each with an object_id or group_name." },
} as const;

const MAX_ENTRIES = 100;

const UNUSED =
  "azure_roles and azure_groups would not limit the application of application_object_id: set them to [], or clear application_object_id";

export function pathRoles(objects: PersistedObjects, connect: Connect): PathDefinition {
  const write: OperationDefinition<typeof FIELDS> = {
    summary: "Create or change the role. Its roles, groups and application must exist in Azure.",
    longestMs: OUTSIDE_LIMIT_MS,
    handler: (context, _request, fields) => {
      const name = nameOf(fields);
      const stored = ROLES.read(context.storage, name);
      const given = checked(changedSettings(stored, fields));
      if (hasUnusedGrants(given) && !(stored && hasUnusedGrants(stored))) throw refusedField(UNUSED);
      const [config, freshMark] = [CONFIG.require(context.storage), newMark(context.entropy)];
      return objects.change(context, name, async ({ work, before, announce }) => {
        const azure = connect(config, work);
        const role = await resolved(azure, given);
        if (role.application_object_id !== "") {
          const found = await azure.directory.find("applications", role.application_object_id);
          const existing = applicationOf(theOnly(`application ${role.application_object_id}`, [found]));
          refuseOwnApplication(config, existing);
          return { ...role, existing };
        }
        if (!role.persist_app) return role;
        const [kept, settings] = [before?.persisted, applicationSettings(role)];
        await announce(objectsOf(role, kept ?? { mark: freshMark }));
        if (kept !== undefined) await azure.directory.updateApplication(kept, settings).orRepeated();
        const application = kept ?? {
          ...(await azure.directory.createApplication(freshMark, settings).orUndone()),
          mark: freshMark,
        };
        if (kept === undefined) await announce(objectsOf(role, application));
        return { ...role, persisted: await equip(azure, role, application) };
      });
    },
  };
  return definePath({
    pattern: "roles/:name",
    object: { noun: "role", list: "roles" },
    trash: objects.trashRule("With persist_app its application is deleted at Azure, unless the role is paused."),
    form: { common: ["azure_roles", "application_object_id", "ttl", "max_ttl"] },
    caseless: true,
    fields: FIELDS,
    emptyIsAbsent: "duration",
    existence: ROLES.existence(nameOf),
    operations: {
      create: write,
      update: write,
      read: ROLES.readOperation("Show the role.", nameOf, ({ existing: _existing, persisted, ttl, ...settings }) => ({
        ...settings,
        // Terraform takes a 0 for a change if its configuration has no ttl.
        ...(ttl > 0 && { ttl }),
        ...(persisted && { managed_application_object_id: persisted.objectId }),
      })),
      delete: {
        summary: "Delete the role, and the application of persist_app. Other credentials live until their leases end.",
        longestMs: OUTSIDE_LIMIT_MS,
        handler: (context, _request, fields) => objects.delete(context, nameOf(fields)),
      },
    },
    synopsis: "Manages the roles for which credentials are created.",
    description: "Reading creds/ with the name of the role creates credentials. Omitted settings are kept.",
  });
}

/** `roles/:name/import` takes over the application that another server has created for `persist_app`. */
export function pathImport(objects: PersistedObjects): PathDefinition {
  return definePath({
    pattern: "roles/:name/import",
    effect: { class: "setting", also: "roles/:name" },
    sudo: true,
    caseless: true,
    fields: {
      ...FIELDS,
      ...PAUSED_FIELD,
      managed_application_object_id: { type: "string", description: "The object ID of the application.", default: "" },
      application_id: { type: "string", description: "Its client ID.", default: "" },
      sp_object_id: { type: "string", description: "The object ID of its service principal.", default: "" },
      role_assignment_ids: {
        type: "comma-string-slice",
        size: "medium",
        description: "Its assignments, in the order of azure_roles.",
      },
    },
    operations: {
      update: {
        summary: "Store a role with persist_app, and the application that another server has created for it.",
        longestMs: OUTSIDE_LIMIT_MS,
        handler: (context, _request, fields) => {
          if (!fields.get("paused")) return objects.adopt(context, nameOf(fields), undefined);
          const role = checked({ ...changedSettings(undefined, fields), persist_app: true });
          const mark = fields.get("managed_application_object_id");
          const ids = {
            objectId: mark,
            clientId: fields.get("application_id"),
            principalId: fields.get("sp_object_id"),
          };
          const names = (fields.get("role_assignment_ids") ?? []).map((id) => id.slice(id.lastIndexOf("/") + 1));
          if (![...Object.values(ids), ...names].every((id) => /^[\da-f-]{36}$/i.test(id)))
            throw refusedField("the IDs of the application, its principal and its assignments must be UUIDs");
          if (names.length !== role.azure_roles.length) throw refusedField("each of azure_roles needs one assignment");
          refuseOwnApplication(CONFIG.require(context.storage), ids);
          const named = role.azure_roles.map((each, index) => [assignmentId(each, mark), names[index]]);
          const persisted = { ...ids, mark, assignmentNames: Object.fromEntries(named) };
          return objects.adopt(context, nameOf(fields), { ...role, persisted });
        },
      },
    },
    synopsis: "Takes over an application, for `strongroom import -complete`.",
    description:
      "The role is paused: it gives credentials, but cannot be changed, and deleting it leaves Azure as it is.",
  });
}

function changedSettings(before: RoleSettings | undefined, fields: Fields<typeof FIELDS>): RoleSettings {
  const [roles, groups] = [fields.get("azure_roles"), fields.get("azure_groups")];
  return {
    ...updatedSettings(ROLE_SETTINGS, before, fields),
    azure_roles: roles
      ? entriesOf("azure_roles", roles, ["role_id", "role_name", "scope"])
      : (before?.azure_roles ?? []),
    azure_groups: groups
      ? entriesOf("azure_groups", groups, ["group_name", "object_id"])
      : (before?.azure_groups ?? []),
  };
}

/** Clients send the list itself, or its JSON in a string. Another member, such as a condition, would have no effect. */
function entriesOf<Member extends string>(
  field: string,
  node: JsonNode,
  members: readonly Member[],
): Record<Member, string>[] {
  const refusal = invalidField(
    `${field} must be a JSON list of at most ${MAX_ENTRIES} objects with ${members.join(", ")}`,
  );
  const list: unknown = orUndefined(() => JSON.parse((node.asString() ?? fromUtf8(node.bytes())) || "[]") ?? []);
  if (!Array.isArray(list) || list.length > MAX_ENTRIES) throw refusal;
  return list.map(objectOf).map((entry) => {
    const isKnown = ([name, value]: [string, unknown]) =>
      members.some((each) => each === name) && typeof value === "string";
    if (!Object.entries(entry).every(isKnown)) throw refusal;
    return Object.fromEntries(members.map((name) => [name, textOf(entry[name])])) as Record<Member, string>;
  });
}

function checked(role: RoleSettings): RoleSettings {
  const { application_object_id: objectId, ttl, max_ttl, explicit_max_ttl } = role;
  if (max_ttl > 0 && ttl > max_ttl) throw refusedField("ttl must not be greater than max_ttl");
  if (explicit_max_ttl > 0 && Math.max(ttl, max_ttl) > explicit_max_ttl)
    throw refusedField("ttl and max_ttl must not be greater than explicit_max_ttl");
  if (objectId === "" && !hasGrants(role))
    throw refusedField("a role needs application_object_id, azure_roles or azure_groups");
  if (objectId !== "" && (role.persist_app || role.permanently_delete))
    throw refusedField("persist_app and permanently_delete are not valid with application_object_id");
  if (role.sign_in_audience !== "") checkChoice(role, "sign_in_audience", ROLE_SETTINGS.sign_in_audience.choices);
  if (![objectId, ...role.azure_groups.map((group) => group.object_id)].every((id) => /^[\da-f-]*$/i.test(id)))
    throw refusedField("an object ID must be a UUID");
  for (const { role_id, role_name, scope } of role.azure_roles) {
    if (!isPath(scope) || !(role_id === "" ? role_name !== "" : isPath(role_id)))
      throw refusedField(
        "each of azure_roles needs a scope and a role_name or role_id; scope and role_id begin with /",
      );
  }
  if (role.azure_groups.some((group) => group.object_id + group.group_name === ""))
    throw refusedField("each of azure_groups needs an object_id or a group_name");
  return role;
}

/** They look like a limit on an application that keeps its own permissions. A role of an earlier release may keep them. */
function hasUnusedGrants(role: RoleSettings): boolean {
  return role.application_object_id !== "" && hasGrants(role);
}

function hasGrants({ azure_roles, azure_groups }: RoleSettings): boolean {
  return azure_roles.length + azure_groups.length > 0;
}

function isPath(text: string): boolean {
  return text.startsWith("/") && !/\/\.\.?(?:\/|$)/.test(text);
}

/** Completes the IDs and names of the roles and groups. An ID takes precedence over a name. */
async function resolved({ directory, assignments }: Azure, role: RoleSettings): Promise<RoleSettings> {
  const [roles, groups] = [new Map<string, RoleSettings["azure_roles"][number]>(), new Map<string, string>()];
  for (const { role_id, role_name, scope } of role.azure_roles) {
    const found = await assignments.definitions({ id: role_id, name: role_name, scope });
    const { id, name } = theOnly(`role ${role_id || role_name}`, found);
    roles.set(`${id} ${scope}`.toLowerCase(), { role_id: id, role_name: name, scope });
  }
  for (const { object_id, group_name } of role.azure_groups) {
    const found = object_id
      ? [await directory.find("groups", object_id)]
      : await directory.search("groups", ["displayName", group_name]);
    const { id, displayName } = theOnly(`group ${object_id || group_name}`, found);
    groups.set(textOf(id), textOf(displayName));
  }
  if (roles.size < role.azure_roles.length || groups.size < role.azure_groups.length)
    throw refused("azure_roles or azure_groups has the same entry twice");
  const azure_groups = [...groups].map(([object_id, group_name]) => ({ group_name, object_id }));
  return { ...role, azure_roles: [...roles.values()], azure_groups };
}

function theOnly<T>(what: string, [found, other]: readonly (T | undefined)[]): T {
  if (found === undefined) throw refused(`Azure has no ${what}`);
  if (other !== undefined) throw refused(`Azure has more than one ${what}: give its ID`);
  return found;
}
