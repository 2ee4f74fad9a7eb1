/** `identity/entity`: entities by id and by name. */

import { randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type Entity, freeName, PLAIN_ENTITY } from "@strongroom/core/identity";
import {
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalResponse,
  metadataOf,
  noEffect,
  refused,
  withWarnings,
} from "@strongroom/logical";
import { withoutOffboardedMark } from "@strongroom/logical/bridge";
import { briefList, ENTITY_LIST_FIELDS, isBrief } from "./brief-list.ts";
import { entitySource } from "./brief-sources.ts";
import { differsFrom, entityDigest, requireCas } from "./check-and-set.ts";
import { requireUnenforcedEntity } from "./enforced.ts";
import { briefAlias, entityBody } from "./identity-body.ts";
import { namedByFields, namesIn } from "./identity-effects.ts";
import { listPage, namesPath, PUBLIC_ID, policiesOf } from "./identity-fields.ts";
import { releaseNames } from "./offboarded.ts";
import { trashEntity, trashedEntityKind } from "./trashed-identities.ts";

type Services = Pick<CoreServices, "budgets" | "dependencies" | "identities" | "mounts" | "shares" | "trash">;

const SETTINGS = {
  metadata: { type: "kv-pairs", description: "Facts about the entity, which templates in policies can use." },
  policies: { type: "comma-string-slice", namesPolicies: true, description: "Policies of all tokens of the entity." },
  disabled: { type: "bool", description: "Refuse all tokens of the entity." },
  cas: {
    isOvertaken: differsFrom("settings_digest"),
    type: "int",
    description: "Write only if the entity still has this settings_digest; 0 only creates it.",
  },
  scim_client_id: noEffect("string", "There is no SCIM."),
  external_id: noEffect("string", "There is no SCIM."),
} as const satisfies FieldSchemas;

const NAME = { type: "string", meaning: "lower-case", description: "The entity's name (default: random)." } as const;
const ID = { type: "string", description: "The entity's id." } as const;

type Settings = Fields<typeof SETTINGS>;

export function entityPaths(services: Services): readonly SystemPath[] {
  const { identities } = services;
  const { entities } = identities;
  return [
    defineSystemPath({
      pattern: "entity",
      effect: { class: "access", sameAs: "entity/id/:id", names: namedByFields(entities) },
      access: "policy",
      fields: {
        ...SETTINGS,
        name: NAME,
        id: { ...PUBLIC_ID, description: "The entity to change, if it exists." },
      },
      operations: {
        update: {
          summary: "Create or change an entity.",
          handler: (context, fields) => {
            const { transaction } = context;
            const [id = "", name = ""] = [fields.get("id"), fields.get("name")];
            const known = id === "" ? entities.byName(transaction, name) : requireEntity(services, context, id);
            return write(services, context, { known, name, settings: fields });
          },
        },
      },
      synopsis: "Create or change an entity.",
      description: "A request with the name of an existing entity changes it.",
    }),
    defineSystemPath({
      pattern: "entity/id",
      access: "policy",
      fields: ENTITY_LIST_FIELDS,
      operations: {
        list: {
          summary: "List the ids of all entities.",
          handler: async (context, fields) => {
            const { transaction } = context;
            if (isBrief(fields)) return await briefList(services, context, fields, entitySource(services, context));
            const table = services.mounts.table(transaction, "read");
            return listPage(transaction.pacer, await entities.ids(transaction), fields, (id) => {
              const entity = entities.get(transaction, id);
              if (entity === undefined) return undefined;
              const aliases = entity.aliases.map((alias) => briefAlias(table, alias));
              return { ...(aliases.length > 0 && { aliases }), name: entity.name };
            });
          },
        },
      },
      synopsis: "The ids of all entities.",
      description: "The list has the ID, name and aliases of each entity.",
    }),
    defineSystemPath({
      pattern: "entity/id/:id",
      trash: trashedEntityKind(services),
      object: { noun: "entity", list: "entity/id" },
      effect: { class: "access", names: namedByFields(entities) },
      access: "policy",
      fields: { ...SETTINGS, name: NAME, id: ID },
      operations: {
        read: {
          summary: "Show an entity.",
          handler: (context, fields) =>
            read(services, context, entities.get(context.transaction, fields.get("id") ?? "")),
        },
        update: {
          summary: "Change an entity.",
          handler: (context, fields) => {
            const known = requireEntity(services, context, fields.get("id") ?? "");
            return write(services, context, { known, name: fields.get("name") ?? "", settings: fields });
          },
        },
        delete: {
          summary: "Delete an entity.",
          handler: (context, fields) => remove(services, context, [fields.get("id") ?? ""]),
        },
      },
      synopsis: "Read, change and delete an entity by its id.",
      description: "The tokens of a deleted entity are refused.",
    }),
    namesPath({ pattern: "entity/name", what: "entities" }, entities),
    defineSystemPath({
      pattern: "entity/name/*name",
      trash: trashedEntityKind(services),
      effect: {
        class: "access",
        sameAs: "entity/id/:id",
        names: ({ transaction }, fields) => namesIn(entities, transaction, { name: fields.get("name") }),
      },
      caseless: true,
      keepsSpelling: true,
      access: "policy",
      fields: {
        ...SETTINGS,
        name: { type: "string", description: "The entity's name, in any case." },
        id: { ...PUBLIC_ID, description: "Write only if the entity with the name has this ID." },
      },
      operations: {
        read: {
          summary: "Show an entity.",
          handler: (context, fields) =>
            read(services, context, entities.byName(context.transaction, fields.get("name") ?? "")),
        },
        update: {
          summary: "Create or change an entity.",
          handler: (context, fields) => {
            const name = fields.get("name") ?? "";
            const known = entities.byName(context.transaction, name);
            // Otherwise a policy for one name would grant every entity.
            if ((fields.get("id") || known?.id) !== known?.id)
              throw refused("id is not that of the entity with this name: rename an entity at entity/id/ID");
            return write(services, context, { known, name: known?.name ?? name, settings: fields });
          },
        },
        delete: {
          summary: "Delete an entity.",
          handler: (context, fields) => {
            const known = entities.byName(context.transaction, fields.get("name") ?? "");
            return remove(services, context, known === undefined ? [] : [known.id]);
          },
        },
      },
      synopsis: "Read, write and delete an entity by its name.",
      description: "The tokens of a deleted entity are refused.",
    }),
    defineSystemPath({
      pattern: "entity/batch-delete",
      trash: trashedEntityKind(services),
      effect: {
        class: "access",
        sameAs: "entity/id/:id",
        as: "delete",
        names: ({ transaction }, fields) =>
          (fields.get("entity_ids") ?? []).flatMap((id) => namesIn(entities, transaction, { id })),
      },
      access: "policy",
      fields: {
        entity_ids: {
          type: "comma-string-slice",
          refersTo: "entity",
          description: "The ids of the entities to delete.",
        },
      },
      operations: {
        update: {
          summary: "Delete several entities.",
          handler: (context, fields) => {
            const ids = fields.get("entity_ids") ?? [];
            if (ids.length === 0) throw invalid("missing entity ids to delete");
            return remove(services, context, ids);
          },
        },
      },
      synopsis: "Delete several entities.",
      description: "Ids that do not exist are ignored.",
    }),
  ];
}

/** Throws `LogicalError`. */
function requireEntity({ identities }: Services, { transaction }: SystemContext, id: string): Entity {
  const entity = identities.entities.get(transaction, id);
  if (entity === undefined) throw refused("entity not found from id");
  return entity;
}

function read(services: Services, { transaction }: SystemContext, entity: Entity | undefined): LogicalResponse {
  if (entity === undefined) return { kind: "not-found" };
  const groups = services.identities.groups.ofEntity(transaction, entity);
  return { kind: "data", data: entityBody(services.mounts.table(transaction, "read"), entity, groups) };
}

async function write(
  services: Services,
  { transaction, entropy, nowMs }: SystemContext,
  wish: { readonly known: Entity | undefined; readonly name: string; readonly settings: Settings },
): Promise<LogicalResponse> {
  const { entities } = services.identities;
  const { known, name, settings } = wish;
  requireCas(settings.get("cas"), { kind: "entity", field: "settings_digest", value: known && entityDigest(known) });
  const time = Math.floor(nowMs);
  const before: Entity = known ?? {
    ...PLAIN_ENTITY,
    id: randomUuid(entropy),
    name: name === "" ? freeName(transaction, entities, entropy) : name,
    creationTimeMs: time,
    lastUpdateTimeMs: time,
  };
  const [metadata, policies] = [settings.get("metadata"), settings.get("policies")];
  const disabled = settings.get("disabled") ?? before.disabled;
  // An enabled entity of an earlier release may have the mark, which must not turn a later disabling into an offboarding.
  const stored = before.disabled ? before.metadata : withoutOffboardedMark(before.metadata);
  const wanted = metadata === undefined ? stored : metadataOf(metadata);
  const entity: Entity = {
    ...before,
    name: name === "" ? before.name : name,
    metadata: disabled ? wanted : withoutOffboardedMark(wanted),
    policies: policies === undefined ? before.policies : policiesOf(policies),
    disabled,
    lastUpdateTimeMs: time,
  };
  entities.save(transaction, known, entity);
  if (known !== undefined) return { kind: "empty" };
  return { kind: "data", data: { aliases: null, id: entity.id, name: entity.name } };
}

async function remove(services: Services, context: SystemContext, ids: readonly string[]): Promise<LogicalResponse> {
  const { transaction } = context;
  const { entities, groups } = services.identities;
  const warnings: string[] = [];
  for (const id of new Set(ids)) {
    await transaction.pacer.step();
    const entity = entities.get(transaction, id);
    if (entity === undefined) continue;
    requireUnenforcedEntity(services.identities, transaction, entity);
    entities.save(transaction, entity, undefined);
    groups.touch(transaction, entity.groupIds);
    trashEntity(context, entity);
    warnings.push(...releaseNames(services, transaction, entity));
  }
  return withWarnings({ kind: "empty" }, warnings);
}
