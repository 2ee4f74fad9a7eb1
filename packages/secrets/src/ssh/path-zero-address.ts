/** `config/zeroaddress`: the roles that issue one-time passwords for hosts with any address. */
import { definePath, LogicalError, type PathDefinition, refused } from "@strongroom/logical";
import { ROLES } from "./role-row.ts";
import { readZeroAddressRoles, writeZeroAddressRoles } from "./zero-address-row.ts";

export const pathZeroAddress: PathDefinition = definePath({
  pattern: "config/zeroaddress",
  object: { noun: "zero-address settings" },
  trash: {
    // A name without a role would admit the next role that gets it.
    restore({ storage }, deleted) {
      deleted.putBack();
      const { kept = [], gone = [] } = Object.groupBy(readZeroAddressRoles(storage), (name) =>
        ROLES.read(storage, name) === undefined ? "gone" : "kept",
      );
      writeZeroAddressRoles(storage, kept);
      return gone.length === 0 ? [] : [`These roles no longer exist, and are left out: ${gone.join(", ")}.`];
    },
  },
  fields: { roles: { type: "comma-string-slice", description: "The names of the roles." } },
  operations: {
    read: {
      summary: "Show the roles.",
      handler({ storage }) {
        const roles = readZeroAddressRoles(storage);
        return roles.length === 0 ? { kind: "not-found" } : { kind: "data", data: { roles } };
      },
    },
    update: {
      summary: "Set the roles.",
      handler({ storage }, _request, given) {
        const roles = given.get("roles") ?? [];
        if (roles.length === 0) throw new LogicalError("invalid_request", "missing roles");
        const unknown = roles.find((name) => ROLES.read(storage, name) === undefined);
        if (unknown !== undefined) {
          throw refused(`Role "${unknown}" does not exist`);
        }
        writeZeroAddressRoles(storage, roles);
        return { kind: "empty" };
      },
    },
    delete: {
      summary: "Remove all roles from the list.",
      handler({ storage }) {
        writeZeroAddressRoles(storage, []);
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Manages the roles that may issue one-time passwords for any address.",
  description: "For these roles cidr_list and exclude_cidr_list have no effect.",
});
