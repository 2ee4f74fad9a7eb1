/** `identity/entity-alias`: the names of entities in auth methods. `alias` and `persona` are older names of the path. */

import {
  type CoreServices,
  defineSystemPath,
  type SystemContext,
  type SystemPath,
  type SystemTouchContext,
} from "@strongroom/core/endpoint";
import { type Alias, aliasInUse, type Entity, newEntity, spellingOf } from "@strongroom/core/identity";
import {
  type FieldSchemas,
  type Fields,
  type LogicalResponse,
  metadataOf,
  NEW_NAME,
  noEffect,
  type OperationEffect,
  refused,
  withWarnings,
} from "@strongroom/logical";
import { asOffboarded, IMPORTED_ID, importedId } from "@strongroom/logical/bridge";
import { present } from "@strongroom/runtime";
import { chosenId } from "../common/chosen-id.ts";
import { bindingCheck } from "./binding-check.ts";
import { aliasBody, mountMembers, recordBody } from "./identity-body.ts";
import { changesOf } from "./identity-effects.ts";
import { ALIAS_MOUNT, ALIAS_NAME, LIST_FIELDS, listPage, PUBLIC_ID } from "./identity-fields.ts";
import { aliasNameAt, keptSpelling } from "./mount-alias.ts";
import { admitName, boundByCaller, releaseNames } from "./offboarded.ts";
import { ENTITY_ALIAS_PATHS, trashEntityAlias, trashedEntityAliasKind } from "./trashed-aliases.ts";

type Services = Pick<CoreServices, "dependencies" | "identities" | "mounts" | "policies" | "trash">;

const SETTINGS = {
  name: { ...ALIAS_NAME, description: "The user's name in the auth method." },
  keep_case: {
    type: "bool",
    description: "Keep the capitals of name for reads and templates, if the auth method reports names in lower case.",
    default: false,
  },
  mount_accessor: { ...ALIAS_MOUNT, description: "The accessor of the auth method." },
  canonical_id: { type: "string", refersTo: "entity", description: "The entity (default: a new one).", default: "" },
  entity_id: { type: "string", aliases: ["canonical_id"], description: "Older name of canonical_id.", default: "" },
  custom_metadata: { type: "kv-pairs", description: "Facts about the user, which templates in policies can use." },
  external_id: {
    type: "string",
    restricts: false,
    // An ID of a user is no credential.
    secret: false,
    description: "The user's ID at an identity provider. Only a new alias takes it.",
  },
  issuer: { type: "string", restricts: false, description: "The provider of external_id. Only a new alias takes it." },
  readmit: { type: "bool", description: "Let a name log in again that was offboarded.", default: false },
  imported_id: IMPORTED_ID,
  id: { ...PUBLIC_ID, description: "The ID of an alias that exists." },
} as const satisfies FieldSchemas;

type Settings = Fields<typeof SETTINGS>;

export function entityAliasPaths(services: Services): readonly SystemPath[] {
  return ENTITY_ALIAS_PATHS.flatMap((pattern) => pathsAt(services, pattern));
}

function pathsAt(services: Services, pattern: string): readonly SystemPath[] {
  const { entities } = services.identities;
  const metadata = noEffect("kv-pairs", "Logins set the metadata of an alias: use custom_metadata.");
  const declared: typeof SETTINGS = { ...SETTINGS, ...(pattern === "persona" && { metadata }) };
  return [
    defineSystemPath({
      pattern,
      effect: effectOf(services),
      access: "policy",
      fields: declared,
      operations: {
        update: {
          summary: "Create or change an alias.",
          handler: (context, fields) => write(services, context, fields),
        },
      },
      synopsis: "Create or change an alias of an entity.",
      description: "A login with this name gets a token of the entity.",
    }),
    defineSystemPath({
      pattern: `${pattern}/id`,
      effect: { sameAs: "entity-alias/id" },
      access: "policy",
      fields: LIST_FIELDS,
      operations: {
        list: {
          summary: "List the ids of all aliases of entities.",
          handler: async ({ transaction }, fields) => {
            const table = services.mounts.table(transaction, "read");
            return listPage(transaction.pacer, await entities.aliasIds(transaction), fields, (id) => {
              const entity = entities.byAliasId(transaction, id);
              const alias = entity?.aliases.find((each) => each.id === id);
              if (entity === undefined || alias === undefined) return undefined;
              return {
                canonical_id: entity.id,
                custom_metadata: recordBody(alias.customMetadata),
                local: false,
                metadata: recordBody(alias.metadata),
                ...mountMembers(table, alias),
                name: spellingOf(alias),
              };
            });
          },
        },
      },
      synopsis: "The ids of all aliases of entities.",
      description: "The list has the ID, name and entity of each alias.",
    }),
    defineSystemPath({
      pattern: `${pattern}/id/:id`,
      trash: trashedEntityAliasKind(services),
      ...(pattern === "entity-alias" && { object: { noun: "alias", list: "entity-alias/id" } }),
      effect: effectOf(services),
      access: "policy",
      fields: declared,
      operations: {
        read: {
          summary: "Show an alias.",
          handler: ({ transaction }, fields) => {
            const id = fields.get("id") ?? "";
            const entity = entities.byAliasId(transaction, id);
            const alias = entity?.aliases.find((each) => each.id === id);
            if (entity === undefined || alias === undefined) return { kind: "not-found" };
            return { kind: "data", data: aliasBody(services.mounts.table(transaction, "read"), alias, entity.id) };
          },
        },
        update: {
          summary: "Change an alias.",
          handler: (context, fields) => write(services, context, fields),
        },
        delete: {
          summary: "Delete an alias.",
          handler: (context, fields) => {
            const { transaction } = context;
            const id = fields.get("id") ?? "";
            const entity = entities.byAliasId(transaction, id);
            if (entity === undefined) return { kind: "empty" };
            const { deleted = [], kept = [] } = Object.groupBy(entity.aliases, (each) =>
              each.id === id ? "deleted" : "kept",
            );
            entities.save(transaction, entity, { ...entity, aliases: kept });
            for (const alias of deleted) trashEntityAlias(context, { ownerId: entity.id, alias });
            const warnings = releaseNames(services, transaction, { ...entity, aliases: deleted });
            return withWarnings({ kind: "empty" }, warnings);
          },
        },
      },
      synopsis: "Read, change and delete an alias by its id.",
      description: "To rename an alias or move it, the token must also be allowed to update the entity that gets it.",
    }),
  ];
}

/** An alias is a part of its entity. A write may name it by its ID, or by its name in an auth method. */
function effectOf(services: Services): OperationEffect<typeof SETTINGS, SystemTouchContext> {
  const { entities } = services.identities;
  const find = (context: SystemTouchContext, given: Fields<typeof SETTINGS>) => {
    const [id, name, accessor] = [given.get("id"), given.get("name"), given.get("mount_accessor")];
    const canonicalId = given.get("canonical_id") || given.get("entity_id");
    if (id) return { id, canonicalId, owner: entities.byAliasId(context.transaction, id) };
    const owner =
      name && accessor
        ? entities.byAliasName(context.transaction, aliasNameAt(services, context, accessor, name))
        : undefined;
    return { id: owner?.aliases.find(({ mountAccessor }) => mountAccessor === accessor)?.id, canonicalId, owner };
  };
  return {
    class: "access",
    sameAs: "entity-alias/id/:id",
    asksPolicies: true,
    names: (context, fields) => [{ id: find(context, fields).id ?? NEW_NAME }],
    touches(context, fields, operation) {
      const { owner, canonicalId } = find(context, fields);
      return operation === "read" ? [] : changesOf("entity", [owner?.id, canonicalId || (owner?.id ?? "")]);
    },
  };
}

async function write(services: Services, context: SystemContext, settings: Settings): Promise<LogicalResponse> {
  const id = settings.get("id") ?? "";
  const { transaction, entropy, nowMs } = context;
  const { entities } = services.identities;
  const [given, accessor] = [settings.get("name"), settings.get("mount_accessor")];
  const canonicalId = settings.get("canonical_id") || settings.get("entity_id");
  const customMetadata = metadataOf(settings.get("custom_metadata") ?? new Map());
  if (id !== "") {
    const owner = entities.byAliasId(transaction, id);
    if (owner === undefined) throw refused("invalid alias ID provided");
    return change(services, context, settings, { owner, id, name: given, canonicalId });
  }
  if (given === "" || accessor === "") throw refused("'id' or 'mount_accessor' and 'name' must be provided");
  const reported = aliasNameAt(services, context, accessor, given);
  const { name } = reported;
  const owner = entities.byAliasName(transaction, reported);
  const known = owner?.aliases.find((alias) => alias.mountAccessor === accessor);
  if (owner !== undefined && known !== undefined) {
    // Templates in policies may depend on the stored spelling, so only a write by id changes it.
    return change(services, context, settings, { owner, id: known.id, name: spellingOf(known), canonicalId });
  }
  const created = newEntity(transaction, entities, { aliasName: name, mountAccessor: accessor, entropy, nowMs });
  const [externalId, issuer] = [settings.get("external_id"), settings.get("issuer")];
  const keptId = importedId(
    chosenId(context, settings.get("imported_id")),
    (each) => entities.byAliasId(transaction, each) !== undefined,
  );
  const alias: Alias = {
    ...present(created.aliases[0], "it was created with an alias"),
    ...(keptId && { id: keptId }),
    spelling: settings.get("keep_case") ? keptSpelling(given, reported) : undefined,
    customMetadata,
    ...(externalId && { externalId }),
    ...(issuer && { issuer }),
    ...boundByCaller(context),
  };
  const before = canonicalId === "" ? undefined : entities.get(transaction, canonicalId);
  if (canonicalId !== "" && before === undefined) throw refused("invalid canonical ID");
  if (before?.aliases.some((each) => each.mountAccessor === accessor) === true) {
    throw refused("Alias already exists for requested entity and mount accessor");
  }
  let after: Entity = { ...(before ?? created), aliases: [...(before?.aliases ?? []), alias] };
  // A complete move brings the entity's tokens too, and a refused alias would not stop them.
  if (settings.get("imported_id") && entities.isLockedOut(transaction, reported)) after = asOffboarded(after);
  if (!after.disabled) admitName(services, transaction, reported, settings.get("readmit"));
  const { hasLookalike } = entities.aliasNames.match(transaction, reported);
  entities.save(transaction, before, after, bindingCheck(services, context, "entity"));
  const warnings = hasLookalike ? [LOOKALIKE] : [];
  return withWarnings({ kind: "data", data: { canonical_id: after.id, id: alias.id } }, warnings);
}

const LOOKALIKE = "Another alias of this auth method differs only in case. Each of them matches only its own spelling.";

/** Changes an alias, and moves it if the request names another entity. */
function change(
  services: Services,
  context: SystemContext,
  settings: Settings,
  wish: { readonly owner: Entity; readonly id: string; readonly name: string; readonly canonicalId: string },
): LogicalResponse {
  const { transaction, nowMs } = context;
  const { entities } = services.identities;
  const { owner, id, canonicalId } = wish;
  const old = present(
    owner.aliases.find((each) => each.id === id),
    "the index of aliases names their owner",
  );
  requireSameProvider(old, settings);
  const mountAccessor = settings.get("mount_accessor") || old.mountAccessor;
  const given = wish.name || spellingOf(old);
  const isRenamed = mountAccessor !== old.mountAccessor || given !== spellingOf(old);
  const reported = isRenamed ? aliasNameAt(services, context, mountAccessor, given) : undefined;
  const name = reported?.name ?? old.name;
  if (reported && entities.aliasNames.match(transaction, reported).ownerIds.some((other) => other !== owner.id)) {
    throw aliasInUse();
  }
  const customMetadata = settings.get("custom_metadata");
  const moves = !["", owner.id].includes(canonicalId);
  const isRebound = moves || isRenamed;
  const alias: Alias = {
    ...old,
    ...(isRebound && boundByCaller(context)),
    name,
    ...(reported && { spelling: settings.get("keep_case") ? keptSpelling(given, reported) : undefined }),
    mountAccessor,
    // What another mount or user has reported does not belong to this one.
    metadata: name === old.name && mountAccessor === old.mountAccessor ? old.metadata : {},
    customMetadata: customMetadata === undefined ? old.customMetadata : metadataOf(customMetadata),
    lastUpdateTimeMs: Math.floor(nowMs),
  };
  const target = moves ? entities.get(transaction, canonicalId) : owner;
  if (target === undefined) throw refused("invalid canonical ID");
  if (target.disabled && settings.get("readmit")) throw refused(`its entity is disabled: delete the alias ${id} first`);
  const others = target.aliases.filter((each) => each.id !== id);
  if (others.some((each) => each.mountAccessor === mountAccessor)) {
    throw refused("the entity has another alias of this auth method: delete that one first");
  }
  if (moves) {
    entities.save(transaction, owner, { ...owner, aliases: owner.aliases.filter((each) => each.id !== id) });
  }
  if (isRebound && !target.disabled)
    admitName(services, transaction, reported ?? { ...alias, aliasCase: undefined }, settings.get("readmit"));
  const after: Entity = { ...target, aliases: [...others, alias] };
  entities.save(transaction, target, after, bindingCheck(services, context, "entity"));
  return { kind: "data", data: { canonical_id: target.id, id } };
}

function requireSameProvider({ externalId, issuer }: Alias, settings: Settings): void {
  for (const [field, kept] of [
    ["external_id", externalId],
    ["issuer", issuer],
  ] as const) {
    if ((settings.get(field) || kept) !== kept) throw refused(`${field} cannot change: create another alias`);
  }
}
