/** `identity/mfa/enrolment`: tells for which TOTP methods an entity has a secret, and never the secret. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { identityOf } from "@strongroom/core/identity";
import { authMountOf } from "./identity-body.ts";

/** Matches only the enforcements that name the entity or one of its groups. */
const NO_MOUNT = { accessor: "", type: "" };

export function mfaEnrolmentPath({ identities, mounts }: Pick<CoreServices, "identities" | "mounts">): SystemPath {
  const { entities, groups, mfa } = identities;
  return defineSystemPath({
    pattern: "mfa/enrolment/:entity_id",
    access: "policy",
    fields: { entity_id: { type: "string", description: "The ID of the entity.", default: "" } },
    operations: {
      read: {
        summary: "List the TOTP methods that an entity can use.",
        handler: ({ transaction: tx }, fields) => {
          const entity = entities.get(tx, fields.get("entity_id"));
          if (entity === undefined) return { kind: "not-found" };
          const { direct, inherited } = groups.ofEntity(tx, entity);
          const identity = identityOf(entity, [...direct, ...inherited]);
          const table = mounts.table(tx, "read");
          const logins = entity.aliases.flatMap(({ mountAccessor }) => authMountOf(table, mountAccessor) ?? []);
          const enforced = [NO_MOUNT, ...logins].flatMap((mount) =>
            [...mfa.requirements(tx, mount, identity).values()].flat(),
          );
          const usable = new Map(
            [...Object.values(mfa.settings(tx).methods), ...enforced].map((each) => [each.id, each]),
          );
          const methods = [...usable.values()]
            .filter((method) => method.type === "totp")
            .map((method) => ({
              enforced: enforced.some(({ id }) => id === method.id),
              enrolled: mfa.secret(tx, method, entity.id) !== undefined,
              id: method.id,
              issuer: method.issuer,
              name: method.name,
            }));
          return { kind: "data", data: { methods } };
        },
      },
    },
    synopsis: "The TOTP methods of an entity.",
    description:
      '"enrolled" is true if the entity has a secret for the method, and "enforced" if one of its logins asks for the method. ' +
      "The list includes the methods that an enclosing namespace enforces.",
  });
}
