/** `identity/mfa/login-enforcement`: which logins need a second factor. */

import { inNamespace, namespaceOf, randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { Enforcement } from "@strongroom/core/identity";
import { isAuthMount } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import { type OpenSetting, refused } from "@strongroom/logical";
import { ownMember } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { namedTrash } from "../common/named-trash.ts";
import { differsFrom, enforcementDigest, requireCas } from "./check-and-set.ts";
import { authMountOf } from "./identity-body.ts";

type Services = Pick<CoreServices, "dependencies" | "identities" | "mounts" | "namespaceKeys" | "namespaces">;

const NOT_INHERITED: OpenSetting = {
  name: "mfa_not_inherited",
  risk: "A second factor for a type of login does not apply in the namespaces below.",
  advice: "The people of those namespaces must enrol first.",
  when: [{ inheritable: false, auth_method_types: true }],
  mends: [{ set: { inheritable: true } }],
  vault: { when: [] },
};

export function mfaEnforcementPaths(services: Services): readonly SystemPath[] {
  const { mfa } = services.identities;
  const trash = namedTrash({
    noun: "MFA login enforcement",
    path: (name) => `mfa/login-enforcement/${name}`,
    find: (tx, name) => ownMember(mfa.settings(tx).enforcements, name),
    // It keeps a subject that is gone, so that it covers that one again after its own restore.
    put({ transaction }, name, enforcement) {
      const settings = mfa.settings(transaction);
      const missing = enforcement.methodIds.find((id) => !Object.hasOwn(settings.methods, id));
      if (missing !== undefined) throw refused(`its MFA method ${missing} is deleted: restore that first`);
      mfa.save(transaction, { ...settings, enforcements: { ...settings.enforcements, [name]: enforcement } });
    },
  });
  return [
    defineSystemPath({
      pattern: "mfa/login-enforcement",
      access: "policy",
      operations: {
        list: {
          summary: "List all login enforcements.",
          handler: ({ transaction }) => {
            const { enforcements } = mfa.settings(transaction);
            const names = Object.keys(enforcements).sort();
            if (names.length === 0) return { kind: "not-found" };
            const info = new Map(
              Object.entries(enforcements).map(([name, each]) => [name, bodyOf(transaction, name, each)]),
            );
            return { kind: "data", data: { key_info: info, keys: names } };
          },
        },
      },
      synopsis: "List all login enforcements.",
      description: "The list contains the name of each enforcement, with the logins that it applies to.",
    }),
    defineSystemPath({
      pattern: "mfa/login-enforcement/:name",
      object: { noun: "MFA login enforcement", list: "mfa/login-enforcement", computed: ["settings_digest"] },
      openSettings: [NOT_INHERITED],
      trash,
      effect: "access",
      form: {
        required: ["mfa_method_ids"],
        common: ["auth_method_accessors", "identity_group_ids", "identity_entity_ids"],
      },
      access: "policy",
      fields: {
        name: { type: "string", description: "The enforcement's name.", default: "" },
        mfa_method_ids: { type: "comma-string-slice", description: "Methods, one of which a login needs." },
        auth_method_accessors: {
          type: "comma-string-slice",
          refersTo: "login-mount",
          description: "Enforce MFA for logins at these auth methods.",
        },
        auth_method_types: {
          type: "comma-string-slice",
          description: "Enforce MFA for logins at auth methods of these types.",
        },
        identity_group_ids: {
          type: "comma-string-slice",
          refersTo: "group",
          description: "Enforce MFA for logins of members of these groups.",
        },
        identity_entity_ids: {
          type: "comma-string-slice",
          refersTo: "entity",
          description: "Enforce MFA for logins of these entities.",
        },
        exempt_entity_ids: {
          type: "comma-string-slice",
          refersTo: "entity",
          description: "Enforce no MFA for logins of these entities, whatever the other lists say.",
        },
        inheritable: { type: "bool", description: "Cover logins in the namespace's descendants too (default: true)." },
        cas: {
          isOvertaken: differsFrom("settings_digest"),
          type: "int",
          description: "Write only if the enforcement still has this settings_digest; 0 only creates it.",
        },
      },
      operations: {
        read: {
          summary: "Show a login enforcement.",
          handler: ({ transaction }, fields) => {
            const name = fields.get("name");
            const { enforcements } = mfa.settings(transaction);
            const known = Object.hasOwn(enforcements, name) ? enforcements[name] : undefined;
            return known === undefined
              ? { kind: "not-found" }
              : { kind: "data", data: bodyOf(transaction, name, known) };
          },
        },
        update: {
          summary: "Create or change a login enforcement.",
          handler: async ({ transaction, entropy }, fields) => {
            const name = fields.get("name");
            const settings = mfa.settings(transaction);
            const known = Object.hasOwn(settings.enforcements, name) ? settings.enforcements[name] : undefined;
            const value = known && enforcementDigest(known);
            requireCas(fields.get("cas"), { kind: "enforcement", field: "settings_digest", value });
            const inheritable = fields.get("inheritable") ?? (known === undefined || known.inheritable === true);
            const exemptEntityIds = fields.get("exempt_entity_ids") ?? known?.exemptEntityIds ?? [];
            const enforcement: Enforcement = {
              id: known?.id ?? randomUuid(entropy),
              methodIds: fields.get("mfa_method_ids") ?? known?.methodIds ?? [],
              mountAccessors: fields.get("auth_method_accessors") ?? known?.mountAccessors ?? [],
              mountTypes: fields.get("auth_method_types") ?? known?.mountTypes ?? [],
              groupIds: fields.get("identity_group_ids") ?? known?.groupIds ?? [],
              entityIds: fields.get("identity_entity_ids") ?? known?.entityIds ?? [],
              ...(exemptEntityIds.length > 0 && { exemptEntityIds }),
              ...(inheritable && { inheritable }),
            };
            const { methodIds, mountAccessors, mountTypes, groupIds, entityIds } = enforcement;
            if (methodIds.length === 0) throw refused("missing method ids");
            if (methodIds.some((id) => !Object.hasOwn(settings.methods, id))) {
              throw refused("one of the provided method ids doesn't exist");
            }
            if (mountAccessors.length + mountTypes.length + groupIds.length + entityIds.length === 0) {
              throw refused(
                "the enforcement would apply to no login: set auth_method_accessors, auth_method_types, identity_group_ids or identity_entity_ids",
              );
            }
            checkSubjects(services, transaction, addedTo(known, enforcement));
            mfa.save(transaction, { ...settings, enforcements: { ...settings.enforcements, [name]: enforcement } });
            return { kind: "empty" };
          },
        },
        delete: {
          summary: "Delete a login enforcement.",
          handler: (context, fields) => {
            const { transaction } = context;
            trash.keep(context, fields.get("name"));
            const { methods, enforcements } = mfa.settings(transaction);
            const { [fields.get("name")]: _deleted, ...others } = enforcements;
            mfa.save(transaction, { methods, enforcements: others });
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Which logins need a second factor.",
      description:
        "A login that matches one of the lists needs one of the methods. If several enforcements match, it needs all of them. A group, entity or auth method that it names cannot be deleted.",
    }),
  ];
}

/** Leaves out the subjects that the enforcement has had, so that one which is gone prevents no change. */
function addedTo(known: Enforcement | undefined, next: Enforcement): Enforcement {
  if (known === undefined || (known.inheritable && !next.inheritable)) return next;
  const added = (list: "mountAccessors" | "mountTypes" | "groupIds" | "entityIds"): readonly string[] =>
    next[list].filter((each) => !known[list].includes(each));
  return {
    ...next,
    mountAccessors: added("mountAccessors"),
    mountTypes: added("mountTypes"),
    groupIds: added("groupIds"),
    entityIds: added("entityIds"),
  };
}

/** Throws `LogicalError` unless all that the enforcement names exists in a namespace that it covers. */
function checkSubjects(services: Services, tx: Transaction, enforcement: Enforcement): void {
  const { mounts, namespaces, namespaceKeys, identities, dependencies } = services;
  const { entities, groups } = identities;
  const { mountAccessors, mountTypes, groupIds, entityIds, inheritable } = enforcement;
  const own = namespaceOf(tx);
  const below = inheritable === true ? namespaces.tree(tx, "read").descendants(own) : [];
  const covered = [own, ...below.filter((namespace) => namespaceKeys.isOpen(namespace))];
  const exist = (ids: readonly string[], find: (id: string) => unknown): boolean =>
    ids.every((id) => {
      const home = covered.find(
        (namespace) => inNamespace(tx, namespace, () => tx.unguarded(() => find(id))) !== undefined,
      );
      // The second read is guarded, against a deletion at the same time.
      return home !== undefined && inNamespace(tx, home, () => find(id)) !== undefined;
    });
  if (!exist(mountAccessors, (accessor) => authMountOf(mounts.table(tx, "read"), accessor))) {
    throw refused("one of the auth method accessors provided is invalid");
  }
  const table = mounts.table(tx, "write");
  // A descendant may enable any type of auth method later.
  const possible = inheritable === true ? dependencies.backends.filter(({ category }) => category === "auth") : [];
  const types = new Set(
    [table.token.entry, ...table.state.mounts.filter(isAuthMount), ...possible].map(({ type }) => type),
  );
  if (mountTypes.some((type) => !types.has(type))) throw refused("one of the auth method types provided is invalid");
  if (!exist(groupIds, (id) => groups.get(tx, id))) throw refused("one of the identity group ids provided is invalid");
  if (!exist(entityIds, (id) => entities.get(tx, id) ?? entities.mergedInto(tx, id))) {
    throw refused("one of the identity entity ids provided is invalid");
  }
}

function bodyOf(tx: Transaction, name: string, each: Enforcement): JsonMembers {
  return {
    auth_method_accessors: each.mountAccessors,
    auth_method_types: each.mountTypes,
    ...(each.exemptEntityIds && { exempt_entity_ids: each.exemptEntityIds }),
    id: each.id,
    identity_entity_ids: each.entityIds,
    identity_group_ids: each.groupIds,
    inheritable: each.inheritable === true,
    mfa_method_ids: each.methodIds,
    name,
    namespace_id: namespaceOf(tx).id,
    namespace_path: namespaceOf(tx).path,
    settings_digest: enforcementDigest(each),
  };
}
