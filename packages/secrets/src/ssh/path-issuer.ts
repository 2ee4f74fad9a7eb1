/** `issuer/:issuer_ref`: shows, renames and deletes one CA. */

import { definePath, type PathDefinition, withWarnings } from "@strongroom/logical";
import {
  changeIssuer,
  DEFAULT_REF,
  deleteIssuer,
  findIssuer,
  issuerNames,
  readIssuers,
  requireIssuer,
  restoreIssuers,
} from "./issuer-rows.ts";
import type { NamedRoles } from "./path-roles.ts";
import { ROLES } from "./role-row.ts";

export const pathIssuer: PathDefinition = definePath({
  pattern: "issuer/:issuer_ref",
  object: { noun: "issuer", list: "issuers" },
  trash: {
    createdAt: () => ["issuers/import", "config/ca"],
    otherPaths: (storage, captures) =>
      issuerNames(storage, captures["issuer_ref"]).map((name) => `issuer/${name["issuer_ref"]}`),
    restore: restoreIssuers,
  },
  effect: { names: ({ storage }, fields) => issuerNames(storage, fields.get("issuer_ref")) },
  fields: {
    issuer_ref: { type: "string", description: "The issuer's id or name, or default." },
    issuer_name: { type: "string", description: "The new name; empty for none.", default: "" },
  },
  operations: {
    read: {
      summary: "Show the issuer.",
      handler: ({ storage }, _request, fields) => ({
        kind: "data",
        data: requireIssuer(storage, fields.get("issuer_ref")),
      }),
    },
    update: {
      summary: "Rename the issuer.",
      prepare: ({ storage }) => ROLES.all(storage),
      handler({ storage, prepared }, _request, fields) {
        const issuer = requireIssuer(storage, fields.get("issuer_ref"));
        const name = fields.get("issuer_name");
        const warnings = name === issuer.issuer_name ? [] : roleWarnings(prepared as NamedRoles, [issuer.issuer_name]);
        return withWarnings({ kind: "data", data: changeIssuer(storage, issuer, { issuer_name: name }) }, warnings);
      },
    },
    delete: {
      summary: "Delete the issuer. Its certificates stay valid until they expire.",
      prepare: ({ storage }) => ROLES.all(storage),
      async handler({ storage, prepared }, _request, fields) {
        await storage.pacer.step();
        const issuer = findIssuer(storage, fields.get("issuer_ref") ?? "");
        if (issuer === undefined) return { kind: "empty" };
        const isDefault = issuer.issuer_id === readIssuers(storage).defaultId;
        const warnings = roleWarnings(prepared as NamedRoles, [
          issuer.issuer_id,
          issuer.issuer_name,
          ...(isDefault ? [DEFAULT_REF] : []),
        ]);
        if (isDefault) warnings.push("the mount has no default issuer now: choose one in config/issuers");
        deleteIssuer(storage, issuer);
        return withWarnings({ kind: "empty" }, warnings);
      },
    },
  },
  synopsis: "Manages an issuer.",
  description: "A role cannot sign while its issuer_ref matches no issuer.",
});

/** Warns of the roles that use one of the references, which are about to become invalid. */
function roleWarnings(roles: NamedRoles, refs: readonly string[]): string[] {
  const names = roles
    .filter(([, role]) => role.key_type === "ca" && refs.includes(role.issuer_ref))
    .map(([name]) => name);
  return names.length === 0 ? [] : [`these roles have lost their issuer and cannot sign: ${names.join(", ")}`];
}
