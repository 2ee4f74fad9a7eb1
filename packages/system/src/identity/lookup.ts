/** `identity/lookup`: finds an entity or a group by its name, id or alias. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type FieldSchemas, type Fields, invalid, type LogicalResponse, type ObjectName } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { entityBody, groupBody } from "./identity-body.ts";
import { aliasNameAt } from "./mount-alias.ts";

const FIELDS = {
  name: { type: "string", meaning: "lower-case", description: "The name of the entity or group.", default: "" },
  id: {
    type: "string",
    // An ID of the identity store is no credential.
    secret: false,
    description: "The id of the entity or group.",
    default: "",
  },
  alias_id: { type: "string", description: "The id of an alias.", default: "" },
  alias_name: {
    type: "string",
    meaning: "loose-name",
    meaningVaries: true,
    description: "The name of an alias. Requires alias_mount_accessor.",
    default: "",
  },
  alias_mount_accessor: {
    type: "string",
    refersTo: "login-mount",
    description: "The alias's auth method. Requires alias_name.",
    default: "",
  },
} as const satisfies FieldSchemas;

interface Query {
  readonly by: "name" | "id" | "aliasId" | "alias";
  readonly value: string;
  /** Of the alias's mount. */
  readonly accessor: string;
}

interface Store<T> {
  get(tx: Transaction, id: string): T | undefined;
  byName(tx: Transaction, name: string): T | undefined;
  byAliasId(tx: Transaction, id: string): T | undefined;
  byAliasName(tx: Transaction, alias: ReturnType<typeof aliasNameAt>): T | undefined;
}

export function lookupPaths(
  services: Pick<CoreServices, "dependencies" | "identities" | "mounts">,
): readonly SystemPath[] {
  const { identities, mounts } = services;
  const { entities, groups } = identities;
  const find = <T>(store: Store<T>, context: Pick<SystemContext, "transaction">, fields: Fields<typeof FIELDS>) => {
    const { transaction } = context;
    const { by, value, accessor } = queryOf(fields);
    if (by === "name") return store.byName(transaction, value);
    if (by === "id") return store.get(transaction, value);
    if (by === "aliasId") return store.byAliasId(transaction, value);
    return store.byAliasName(transaction, aliasNameAt(services, context, accessor, value));
  };
  return [
    defineSystemPath({
      pattern: "lookup/entity",
      effect: {
        class: "none",
        also: "entity/id/:id",
        as: "read",
        names: (context, fields) => namesOf(find(entities, context, fields)),
      },
      access: "policy",
      fields: FIELDS,
      operations: {
        update: {
          summary: "Find an entity.",
          handler: (context, fields): LogicalResponse => {
            const { transaction } = context;
            const entity = find(entities, context, fields);
            if (entity === undefined) return { kind: "empty" };
            const found = groups.ofEntity(transaction, entity);
            return { kind: "data", data: entityBody(mounts.table(transaction, "read"), entity, found) };
          },
        },
      },
      synopsis: "Find an entity by its name, id or alias.",
      description: "Returns 204 if there is none.",
    }),
    defineSystemPath({
      pattern: "lookup/group",
      effect: {
        class: "none",
        also: "group/id/:id",
        as: "read",
        names: (context, fields) => namesOf(find(groups, context, fields)),
      },
      access: "policy",
      fields: FIELDS,
      operations: {
        update: {
          summary: "Find a group.",
          handler: async (context, fields): Promise<LogicalResponse> => {
            const { transaction } = context;
            const group = find(groups, context, fields);
            if (group === undefined) return { kind: "empty" };
            const data = await groupBody(services, context, group);
            services.dependencies.barrier.answeredList(transaction);
            return { kind: "data", data };
          },
        },
      },
      synopsis: "Find a group by its name, id or alias.",
      description: "Returns 204 if there is none.",
    }),
  ];
}

function namesOf(found: { readonly id: string; readonly name: string } | undefined): readonly ObjectName[] {
  return found === undefined ? [] : [{ id: found.id, name: found.name }];
}

/** Throws `LogicalError` unless the request names exactly one thing to look for. */
function queryOf(fields: Fields<typeof FIELDS>): Query {
  const [value, accessor] = [fields.get("alias_name"), fields.get("alias_mount_accessor")];
  if ((value === "") !== (accessor === "")) {
    throw invalid("both 'alias_name' and 'alias_mount_accessor' needs to be set");
  }
  const queries: readonly Query[] = [
    { by: "name", value: fields.get("name"), accessor },
    { by: "id", value: fields.get("id"), accessor },
    { by: "aliasId", value: fields.get("alias_id"), accessor },
    { by: "alias", value, accessor },
  ];
  const [query, ...others] = queries.filter((each) => each.value !== "");
  if (query === undefined) throw invalid("query parameter not supplied");
  if (others.length === 0) return query;
  const conflict = "query parameter conflict; please supply distinct set of query parameters";
  throw invalid(conflict);
}
