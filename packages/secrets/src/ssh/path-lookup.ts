/** `lookup`: the roles that issue one-time passwords for a host. */
import { definePath, type PathDefinition } from "@strongroom/logical";
import { checkAddress, servesAddress } from "./host-address.ts";
import type { NamedRoles } from "./path-roles.ts";
import { ROLES } from "./role-row.ts";

export const pathLookup: PathDefinition = definePath({
  pattern: "lookup",
  effect: "none",
  fields: { ip: { type: "string", meaning: "address", description: "The address of the host.", default: "" } },
  operations: {
    update: {
      summary: "List the roles for a host.",
      prepare: ({ storage }) => ROLES.all(storage),
      handler({ storage, prepared }, _request, given) {
        const ip = checkAddress(given.get("ip"));
        const roles = (prepared as NamedRoles).filter(
          ([name, role]) => role.key_type === "otp" && servesAddress(storage, name, role, ip),
        );
        return { kind: "data", data: { roles: roles.map(([name]) => name) } };
      },
    },
  },
  synopsis: "Lists the roles for a host.",
  description: "The list contains the roles whose networks include the host's address.",
});
