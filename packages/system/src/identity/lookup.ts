/** `identity/lookup`: finds an entity or a group by its name, id or alias. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { type FieldSchemas, type Fields, invalid } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { entityBody, groupBody } from "./identity-body.ts";
import { ALIAS_MOUNT, ALIAS_NAME, PUBLIC_ID } from "./identity-fields.ts";
import { aliasNameAt } from "./mount-alias.ts";

const FIELDS = {
  name: { type: "string", meaning: "lower-case", description: "The name of the entity or group.", default: "" },
  id: { ...PUBLIC_ID, description: "The id of the entity or group.", default: "" },
  alias_id: { type: "string", description: "The id of an alias.", default: "" },
  alias_name: { ...ALIAS_NAME, description: "The name of an alias. Requires alias_mount_accessor." },
  alias_mount_accessor: { ...ALIAS_MOUNT, description: "The alias's auth method. Requires alias_name." },
} as const satisfies FieldSchemas;

const CRITERIA = ["name", "id", "alias_id", "alias_name"] as const;

interface Store<T> {
  get(tx: Transaction, id: string): T | undefined;
  byName(tx: Transaction, name: string): T | undefined;
  byAliasId(tx: Transaction, id: string): T | undefined;
  byAliasName(tx: Transaction, alias: ReturnType<typeof aliasNameAt>): T | undefined;
}

type Services = Pick<CoreServices, "dependencies" | "identities" | "mounts">;

export function lookupPaths(services: Services): readonly SystemPath[] {
  const { entities, groups } = services.identities;
  return [
    lookupPath(services, "entity", entities, ({ transaction }, entity) => {
      const found = groups.ofEntity(transaction, entity);
      return entityBody(services.mounts.table(transaction, "read"), entity, found);
    }),
    lookupPath(services, "group", groups, async (context, group) => {
      const data = await groupBody(services, context, group);
      services.dependencies.barrier.answeredList(context.transaction);
      return data;
    }),
  ];
}

function lookupPath<T extends { readonly id: string; readonly name: string }>(
  services: Services,
  kind: "entity" | "group",
  store: Store<T>,
  bodyOf: (context: SystemContext, found: T) => JsonMembers | Promise<JsonMembers>,
): SystemPath {
  const noun = kind === "entity" ? "an entity" : "a group";
  const find = (context: Pick<SystemContext, "transaction">, fields: Fields<typeof FIELDS>): T | undefined => {
    const { transaction } = context;
    const by = criterionOf(fields);
    const value = fields.get(by);
    if (by === "name") return store.byName(transaction, value);
    if (by === "id") return store.get(transaction, value);
    if (by === "alias_id") return store.byAliasId(transaction, value);
    return store.byAliasName(transaction, aliasNameAt(services, context, fields.get("alias_mount_accessor"), value));
  };
  return defineSystemPath({
    pattern: `lookup/${kind}`,
    effect: {
      class: "none",
      also: `${kind}/id/:id`,
      as: "read",
      names(context, fields) {
        const found = find(context, fields);
        return found === undefined ? [] : [{ id: found.id, name: found.name }];
      },
    },
    access: "policy",
    fields: FIELDS,
    operations: {
      update: {
        summary: `Find ${noun}.`,
        handler: async (context, fields) => {
          const found = find(context, fields);
          return found === undefined ? { kind: "empty" } : { kind: "data", data: await bodyOf(context, found) };
        },
      },
    },
    synopsis: `Find ${noun} by its name, id or alias.`,
    description: "Returns 204 if there is none.",
  });
}

/** Returns the field that names what to look for. Throws `LogicalError` unless the request has exactly one. */
function criterionOf(fields: Fields<typeof FIELDS>): (typeof CRITERIA)[number] {
  if ((fields.get("alias_name") === "") !== (fields.get("alias_mount_accessor") === "")) {
    throw invalid("both 'alias_name' and 'alias_mount_accessor' needs to be set");
  }
  const [criterion, ...others] = CRITERIA.filter((name) => fields.get(name) !== "");
  if (criterion === undefined) throw invalid("query parameter not supplied");
  if (others.length === 0) return criterion;
  throw invalid("query parameter conflict; please supply distinct set of query parameters");
}
