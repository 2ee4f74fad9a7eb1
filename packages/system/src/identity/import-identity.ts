/** `identity/import/entity` and `identity/import/group`: create an entity or a group with the ID that another server gave it. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { PLAIN_ENTITY } from "@strongroom/core/identity";
import { invalid, refused } from "@strongroom/logical";
import { isImportableId } from "@strongroom/logical/bridge";
import { chosenId } from "../common/chosen-id.ts";
import { newGroup, typeOf } from "./group.ts";
import { namedByFields } from "./identity-effects.ts";
import { PUBLIC_ID } from "./identity-fields.ts";

const FIELDS = {
  id: { ...PUBLIC_ID, description: "The ID, a UUID that is not in use in the namespace.", default: "" },
  name: { type: "string", meaning: "lower-case", description: "The name, which must not be in use.", default: "" },
} as const;

const DESCRIPTION =
  "It has no policies yet. Secrets, policies and tokens that name the ID apply to it, so the token needs sudo and must belong to the root namespace.";

export function importIdentityPaths(
  services: Pick<CoreServices, "dependencies" | "identities">,
): readonly SystemPath[] {
  const { entities, groups } = services.identities;
  return [
    defineSystemPath({
      pattern: "import/entity",
      effect: { class: "access", also: "entity/id/:id", names: namedByFields(entities) },
      access: "sudo",
      fields: {
        ...FIELDS,
        disabled: { type: "bool", description: "Refuse all tokens of the entity.", default: false },
      },
      operations: {
        update: {
          summary: "Create an entity with a given ID.",
          async handler(context, fields) {
            const { transaction: tx, nowMs } = context;
            const [id, name] = [fields.get("id"), fields.get("name")];
            checkRequest(context, { id, name });
            if (entities.get(tx, id) !== undefined || entities.mergedInto(tx, id) !== undefined) {
              throw refused("an entity has this ID, or was merged from one that had it");
            }
            const times = { creationTimeMs: Math.floor(nowMs), lastUpdateTimeMs: Math.floor(nowMs) };
            entities.save(tx, undefined, { ...PLAIN_ENTITY, id, name, disabled: fields.get("disabled"), ...times });
            return { kind: "data", data: { id, name } };
          },
        },
      },
      synopsis: "Create an entity with the ID that it has at another server.",
      description: DESCRIPTION,
    }),
    defineSystemPath({
      pattern: "import/group",
      effect: { class: "access", also: "group/id/:id", names: namedByFields(groups) },
      access: "sudo",
      fields: {
        ...FIELDS,
        type: { type: "string", description: "The type: internal (default) or external.", default: "" },
      },
      operations: {
        update: {
          summary: "Create a group with a given ID.",
          async handler(context, fields) {
            const { transaction: tx, entropy, nowMs } = context;
            const [id, name] = [fields.get("id"), fields.get("name")];
            checkRequest(context, { id, name });
            if (groups.get(tx, id) !== undefined) throw refused("a group has this ID");
            // The members of the deleted group would belong to the new one.
            if (groups.trashed(tx, id)) throw refused("a group with this ID is in the trash: restore or purge it");
            if (groups.awaitsSweep(tx, id)) throw refused("a group with this ID is still being deleted: try again");
            const type = typeOf(fields.get("type"), undefined);
            groups.save(tx, undefined, { ...newGroup(tx, groups, { name, entropy, nowMs }), id, type });
            return { kind: "data", data: { id, name } };
          },
        },
      },
      synopsis: "Create a group with the ID that it has at another server.",
      description: DESCRIPTION,
    }),
  ];
}

function checkRequest(context: SystemContext, { id, name }: { readonly id: string; readonly name: string }): void {
  if (!isImportableId(chosenId(context, id) ?? "")) throw invalid("id must be a UUID in lower case");
  if (name === "") throw invalid("name is required");
}
