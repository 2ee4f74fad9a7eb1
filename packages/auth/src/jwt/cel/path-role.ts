/** `cel/role/:name`: roles whose program, in the Common Expression Language, decides on a login. */
import {
  definePath,
  type Fields,
  type LogicalResponse,
  type LogicalStorage,
  NamedRows,
  type OpenSetting,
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
const FIELDS = {
  name: { type: "string", description: "The role's name; case-insensitive." },
  ...SETTINGS,
  allow_any_audience: {
    type: "bool",
    description: "Whether a role without bound_audiences leaves the aud claim to its program. Kept if omitted.",
  },
} as const;

type CelSettings = SettingsOf<typeof PROGRAM_FIELDS> & Validity;

/** `allowsAnyAudience` has no effect beside `bound_audiences`. It is true in the rows of earlier releases. */
type CelRole = CelSettings & { readonly allowsAnyAudience: boolean };

export const CEL_ROLES: NamedRows<CelRole> = new NamedRows<CelRole>({
  folder: "cel-role/",
  noun: "CEL role",
  version: 1,
  cached: true,
  defaults: { allowsAnyAudience: true },
});

const ANY_AUDIENCE: OpenSetting = {
  name: "any_jwt_audience",
  risk: "A CEL role admits a JWT for another service, unless its program checks the claim aud.",
  advice: "Tokens without that audience can then no longer log in.",
  safer: {
    here: "Without `bound_audiences`, it refuses a JWT that names an audience.",
    field: "allow_any_audience=true",
  },
  when: [{ allow_any_audience: true }],
  mends: [{ set: { bound_audiences: { choice: "the claim aud of the role's clients" } } }],
  vault: { when: [{ bound_audiences: false }], patches: true },
};

export const pathCelRole: PathDefinition = definePath({
  pattern: "cel/role/:name",
  object: { noun: "CEL role", list: "cel/role", grantsLogins: true, computesPolicies: true },
  openSettings: [ANY_AUDIENCE],
  caseless: true,
  fields: FIELDS,
  operations: {
    read: CEL_ROLES.readOperation("Show a CEL role.", roleName, bodyOf),
    update: {
      summary: "Create or replace a CEL role.",
      handler: ({ storage }, _request, fields) => write(storage, fields, updatedSettings(SETTINGS, undefined, fields)),
    },
    patch: {
      summary: "Change a CEL role; omitted settings are kept.",
      handler: ({ storage }, _request, fields) => {
        const before = CEL_ROLES.read(storage, roleName(fields));
        if (before === undefined) return { kind: "not-found" };
        // In a merge patch, null restores the default.
        const kept = Object.entries(before).filter(([name]) => !fields.isNull(name as keyof CelSettings));
        const role = updatedSettings(SETTINGS, Object.fromEntries(kept) as CelSettings, fields);
        return write(storage, fields, {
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

async function write(
  storage: LogicalStorage,
  fields: Fields<typeof FIELDS>,
  settings: CelSettings,
): Promise<LogicalResponse> {
  // Imported on first use, because the evaluator is large.
  const { AUTH_DIALECT } = await import("./auth-message.ts");
  await AUTH_DIALECT.checkPaced(settings.cel_program, storage.pacer);
  const name = roleName(fields);
  const before = CEL_ROLES.read(storage, name);
  const isKept = !fields.isNull("allow_any_audience") && before !== undefined && admitsAnyAudience(before);
  const allowsAnyAudience = settings.bound_audiences.length === 0 && (fields.get("allow_any_audience") ?? isKept);
  const role = { ...settings, allowsAnyAudience };
  CEL_ROLES.write(storage, name, role);
  return { kind: "data", data: bodyOf(role, name) };
}

function admitsAnyAudience(role: CelRole): boolean {
  return role.allowsAnyAudience && role.bound_audiences.length === 0;
}

function bodyOf(role: CelRole, name: string) {
  const { allowsAnyAudience: _, ...settings } = role;
  return { name, ...settings, ...(admitsAnyAudience(role) && { allow_any_audience: true }) };
}
