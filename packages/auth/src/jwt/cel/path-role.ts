/** `cel/role/:name`: roles whose program, in the Common Expression Language, decides on a login. */
import {
  definePath,
  type LogicalResponse,
  type LogicalStorage,
  NamedRows,
  type PathDefinition,
  type SettingsOf,
  updatedSettings,
} from "@strongroom/logical";
import { roleName } from "../../common/names.ts";
import { VALIDITY_FIELDS, type Validity } from "../registered-claims.ts";

const PROGRAM_FIELDS = {
  cel_program: {
    type: "object",
    size: "medium",
    description: "The program: expression, and optional variables, each with name and expression.",
  },
  message: { type: "string", description: "The error of a login for which the program returns false." },
} as const;
const SETTINGS = { ...PROGRAM_FIELDS, ...VALIDITY_FIELDS };
const FIELDS = { name: { type: "string", description: "The role's name; case-insensitive." }, ...SETTINGS } as const;

type CelRole = SettingsOf<typeof PROGRAM_FIELDS> & Validity;

export const CEL_ROLES: NamedRows<CelRole> = new NamedRows({
  folder: "cel-role/",
  noun: "CEL role",
  version: 1,
  cached: true,
});

export const pathCelRole: PathDefinition = definePath({
  pattern: "cel/role/:name",
  object: { noun: "CEL role", list: "cel/role", grantsLogins: true, computesPolicies: true },
  caseless: true,
  fields: FIELDS,
  operations: {
    read: CEL_ROLES.readOperation("Show a CEL role.", roleName, (role, name) => ({ name, ...role })),
    update: {
      summary: "Create or replace a CEL role.",
      handler: ({ storage }, _request, fields) =>
        write(storage, roleName(fields), updatedSettings(SETTINGS, undefined, fields)),
    },
    patch: {
      summary: "Change a CEL role; omitted settings are kept.",
      handler: ({ storage }, _request, fields) => {
        const before = CEL_ROLES.read(storage, roleName(fields));
        if (before === undefined) return { kind: "not-found" };
        // In a merge patch, null restores the default.
        const kept = Object.entries(before).filter(([name]) => !fields.isNull(name as keyof CelRole));
        const role = updatedSettings(SETTINGS, Object.fromEntries(kept) as CelRole, fields);
        return write(storage, roleName(fields), {
          ...role,
          cel_program: { ...before.cel_program, ...role.cel_program },
        });
      },
    },
    delete: CEL_ROLES.deleteOperation(
      "Delete a CEL role. Its tokens are refused at once, and their leases run out.",
      roleName,
    ),
  },
  synopsis: "Manage a CEL role.",
  description: "The program sees claims and now. It returns a pb.Auth to grant the login, else a string or false.",
});

async function write(storage: LogicalStorage, name: string, role: CelRole): Promise<LogicalResponse> {
  // Imported on first use, because the evaluator is large.
  const { AUTH_DIALECT } = await import("./auth-message.ts");
  await AUTH_DIALECT.checkPaced(role.cel_program, storage.pacer);
  CEL_ROLES.write(storage, name, role);
  return { kind: "data", data: { name, ...role } };
}
