/** `auth/token/revoke-batch`: ends the batch tokens that an entity has now. Later logins are not affected. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { entitySubjects } from "@strongroom/core/token";
import { invalid, refused } from "@strongroom/logical";

export function tokenRevokeBatchPath({ identities, tokens }: Pick<CoreServices, "identities" | "tokens">): SystemPath {
  return defineSystemPath({
    pattern: "revoke-batch",
    effect: "revocation",
    access: "sudo",
    idempotent: true,
    fields: {
      entity_id: { type: "string", refersTo: "entity", description: "The ID of the entity whose batch tokens end." },
    },
    operations: {
      update: {
        summary: "Revoke the batch tokens of an entity.",
        handler: ({ transaction, nowMs }, fields) => {
          const id = fields.get("entity_id") ?? "";
          if (id === "") throw invalid("missing entity_id");
          const { entities } = identities;
          const entity = entities.get(transaction, entities.mergedInto(transaction, id) ?? id);
          if (entity === undefined) throw refused("this namespace has no entity with this ID");
          tokens.cutoffs.set(transaction, entitySubjects(entity), nowMs);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Revoke the batch tokens of an entity.",
    description:
      "Their leases are revoked, and the entity's links and webhooks stop. Its service tokens and later logins stay valid.",
  });
}
