/** `role/NAME/role-id`: gives a role the ID that it had at another server, so that its logins keep their entity. */
import { definePath, invalidField, type NamedRows, type PathDefinition, refused } from "@strongroom/logical";
import { roleName } from "./names.ts";

/** Other aliases of a mount, such as an ARN or an account's unique ID, never have this form. */
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

/** `member` is the member of a row that has the ID. */
export function pathRoleId<Member extends string, Row extends Readonly<Record<Member, string>>>(
  roles: NamedRows<Row>,
  member: Member,
  rolePattern: "role/:name" | "role/:role",
): PathDefinition {
  return definePath({
    pattern: "role/:name/role-id",
    effect: { class: "access", also: rolePattern, names: (_context, fields) => [{ role: fields.get("name") }] },
    caseless: true,
    // The ID selects an entity, and with it the policies of that entity and of its groups.
    sudo: true,
    fields: {
      name: { type: "string", description: "The role's name; case-insensitive." },
      role_id: { type: "string", secret: true, description: "A UUID that no other role of the mount has." },
    },
    operations: {
      update: {
        summary: "Set the ID of a role.",
        async prepare({ storage }, _request, fields) {
          const [name, id] = [roleName(fields), fields.get("role_id") ?? ""];
          if (!UUID.test(id)) throw invalidField("role_id must be a UUID in lower case");
          if ((await roles.all(storage)).some(([other, role]) => other !== name && role[member] === id))
            throw refused("the role_id is already in use by another role");
        },
        handler: ({ storage }, _request, fields) => {
          const name = roleName(fields);
          roles.write(storage, name, { ...roles.require(storage, name), [member]: fields.get("role_id") });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Sets the ID of a role.",
    description: "The ID is the default alias of the role's logins. Existing tokens keep their entity.",
  });
}
