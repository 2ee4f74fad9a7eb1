/** `role/NAME`, and the endpoints that edit its service accounts and labels. */
import {
  definePath,
  invalidField,
  isChoice,
  type LogicalResponse,
  type LogicalStorage,
  type OpenSetting,
  type PathDefinition,
  refusedField,
  updatedSettings,
  withWarnings,
} from "@strongroom/logical";
import { toUuid } from "@strongroom/runtime";
import { roleName } from "../common/names.ts";
import { pathRoleId } from "../common/path-role-id.ts";
import { rolePath } from "../common/role-path.ts";
import { changedSettings, TOKEN_FIELDS } from "../common/token-settings.ts";
import {
  BOUND_FIELDS,
  comparedPlace,
  GCE_FIELDS,
  type GcpRole,
  IAM_FIELDS,
  labelOf,
  placeName,
  ROLES,
  regionOf,
} from "./rows.ts";

const NAME_FIELD = { name: { type: "string", description: "The role's name; case-insensitive." } } as const;
const SETTINGS = { ...BOUND_FIELDS, ...IAM_FIELDS, ...GCE_FIELDS };
const FIELDS = {
  ...NAME_FIELD,
  type: {
    type: "string",
    choices: ["iam", "gce"],
    description: "iam for service accounts, or gce for instances. It cannot be changed.",
  },
  ...SETTINGS,
  project_id: {
    type: "comma-string-slice",
    // A read returns it under the newer name.
    secret: false,
    description: "Older name of bound_projects.",
  },
  service_accounts: { type: "comma-string-slice", description: "Older name of bound_service_accounts." },
  bound_zone: { type: "comma-string-slice", meaning: comparedPlace, description: "Older name of bound_zones." },
  bound_region: { type: "comma-string-slice", meaning: comparedPlace, description: "Older name of bound_regions." },
  bound_instance_group: { type: "comma-string-slice", description: "Older name of bound_instance_groups." },
  ...TOKEN_FIELDS,
} as const;

/** A bound that was ignored under its older name would admit every instance. */
const OLDER_NAMES = {
  bound_projects: "project_id",
  bound_service_accounts: "service_accounts",
  bound_zones: "bound_zone",
  bound_regions: "bound_region",
  bound_instance_groups: "bound_instance_group",
} as const;

const ALL_ACCOUNTS = { bound_projects: false, bound_service_accounts: { is: ["*"] } };

const ANY_PROJECT: OpenSetting = {
  name: "any_project",
  risk: "A role of Google Cloud admits the accounts and instances of any project that lets the mount read it.",
  advice: "Clients in other projects can then no longer log in.",
  isCritical: true,
  safer: { here: "A role of the type `gce` needs a project or an account.", field: "bound_service_accounts=*" },
  when: [ALL_ACCOUNTS],
  mends: [{ set: { bound_projects: { choice: "your projects, with commas between them" } } }],
  vault: { when: [ALL_ACCOUNTS, { bound_projects: false, bound_service_accounts: false }] },
};

export const rolePaths: readonly PathDefinition[] = [
  ...["role", "roles"].map((pattern) => ROLES.listPath(pattern, { paged: true, sameAs: "role" })),
  rolePath(ROLES, {
    openSettings: [ANY_PROJECT],
    form: {
      required: ["type"],
      common: [
        "bound_service_accounts",
        "bound_projects",
        "bound_zones",
        "bound_labels",
        "token_policies",
        "token_ttl",
        "token_max_ttl",
      ],
      conditions: [
        { when: "type", is: ["iam"], fields: ["max_jwt_exp", "allow_gce_inference"] },
        {
          when: "type",
          is: ["gce"],
          fields: ["bound_zones", "bound_regions", "bound_instance_groups", "bound_labels"],
        },
      ],
    },
    emptyIsAbsent: "duration",
    fields: FIELDS,
    handler: ({ storage, entropy }, _request, fields) => {
      const before = ROLES.read(storage, roleName(fields));
      const type = fields.get("type") || before?.type;
      if (!isChoice(FIELDS.type, type)) throw refusedField("type must be iam or gce");
      if (before !== undefined && type !== before.type) throw refusedField("the type of a role cannot be changed");
      const settings = updatedSettings(SETTINGS, before && withExplicitBound(before), fields);
      const bound = (name: keyof typeof OLDER_NAMES) =>
        fields.get(fields.nameUsed(name, OLDER_NAMES[name])) ?? settings[name];
      return store(storage, roleName(fields), {
        ...settings,
        bound_projects: bound("bound_projects"),
        bound_service_accounts: bound("bound_service_accounts"),
        bound_zones: bound("bound_zones").map(placeName),
        bound_regions: bound("bound_regions").map(placeName),
        bound_instance_groups: bound("bound_instance_groups"),
        max_jwt_exp: settings.max_jwt_exp || IAM_FIELDS.max_jwt_exp.default,
        type,
        role_id: before?.role_id ?? toUuid(entropy.bytes(16)),
        token: changedSettings(before?.token, fields),
      });
    },
    bodyOf: (role) => bodyOf(withExplicitBound(role)),
    description: "A service account or an instance that meets all bounds gets a token with the role's settings.",
  }),
  pathRoleId(ROLES, "role_id", "role/:name"),
  pathEdit("service-accounts", "bound_service_accounts"),
  pathEdit("labels", "bound_labels"),
];

function pathEdit(segment: string, setting: "bound_labels" | "bound_service_accounts"): PathDefinition {
  // A label is removed by its key, and a new value replaces the old one. A login ignores the case of an account.
  const keyOf = (entry: string): string =>
    setting === "bound_labels" ? labelOf(entry)[0] || entry : entry.toLowerCase();
  const folding = setting === "bound_service_accounts" && ({ meaning: "lower-case" } as const);
  return definePath({
    pattern: `role/:name/${segment}`,
    effect: { class: "access", partOf: "role/:name" },
    caseless: true,
    fields: {
      ...NAME_FIELD,
      add: { type: "comma-string-slice", ...folding, description: `Entries to add to ${setting}.` },
      remove: { type: "comma-string-slice", ...folding, description: `Entries to remove from ${setting}.` },
    },
    operations: {
      update: {
        summary: `Change a role's ${setting}.`,
        handler: ({ storage }, _request, fields) => {
          const [added, removed] = [fields.get("add") ?? [], new Set(fields.get("remove")?.map(keyOf))];
          if (added.length + removed.size === 0) throw invalidField("must provide at least one value to add or remove");
          const stored = ROLES.require(storage, roleName(fields));
          const role = setting === "bound_labels" ? withExplicitBound(stored) : stored;
          const entries = new Map([...role[setting], ...added].map((entry) => [keyOf(entry), entry]));
          const kept = [...entries].filter(([key]) => !removed.has(key)).map(([, entry]) => entry);
          if (setting === "bound_service_accounts" && role.type === "gce" && kept.length === 0)
            throw refusedField("the role would admit every service account: add another one, or delete the role");
          return store(storage, roleName(fields), { ...role, [setting]: kept });
        },
      },
    },
    synopsis: `Edits ${setting} of a role.`,
    description: "The other entries are kept.",
  });
}

/** Earlier releases stored gce roles without a project and an account. Such a role admits what `*` does. */
function withExplicitBound<Role extends Omit<GcpRole, "token">>(role: Role): Role {
  const isUnbound = role.bound_projects.length + role.bound_service_accounts.length === 0;
  return isUnbound ? { ...role, bound_service_accounts: ["*"] } : role;
}

function store(storage: LogicalStorage, name: string, role: GcpRole): LogicalResponse {
  const problem = problemOf(role);
  if (problem !== undefined) throw refusedField(problem);
  ROLES.write(storage, name, role);
  const { bound_projects: projects, bound_service_accounts: accounts } = role;
  const isOpen = projects.length === 0 && accounts.includes("*");
  const warning = "The role admits every project that lets this mount read it, also of strangers. Set bound_projects.";
  return withWarnings({ kind: "empty" }, [isOpen ? warning : [], unmatchedBound(role) ?? []].flat());
}

function problemOf(role: GcpRole): string | undefined {
  const { bound_service_accounts: accounts, bound_zones, bound_regions, bound_instance_groups, bound_labels } = role;
  if (accounts.includes("*") && accounts.length > 1) return "bound_service_accounts cannot have * and further entries";
  if (role.type === "iam") {
    if (accounts.length === 0)
      return "IAM role type must have at least one service account: set bound_service_accounts";
    if (role.max_jwt_exp > 3600) return "max_jwt_exp cannot be more than an hour";
    const hasGceBound = [bound_zones, bound_regions, bound_instance_groups, bound_labels].flat().length > 0;
    return hasGceBound ? `only a role of type gce can have ${Object.keys(GCE_FIELDS).join(", ")}` : undefined;
  }
  if (accounts.length + role.bound_projects.length === 0)
    return "the role would admit the instances of strangers: set bound_projects or bound_service_accounts, where * admits all";
  if (bound_instance_groups.length > 0 && bound_zones.length + bound_regions.length === 0)
    return "bound_instance_groups needs bound_zones or bound_regions";
  const keys = new Set(bound_labels.map((label) => labelOf(label)[0]));
  return keys.has("") || keys.size < bound_labels.length
    ? "bound_labels must be entries such as KEY:VALUE, with different keys"
    : undefined;
}

/** Describes a bound that no instance can meet. */
function unmatchedBound(role: GcpRole): string | undefined {
  const zones = role.bound_zones;
  if (!zones.every((zone) => /^[a-z-]+\d+-[a-z\d]+$/i.test(zone)))
    return "bound_zones must be zones such as europe-west1-b";
  if (!role.bound_regions.every((region) => /^[a-z-]+\d+$/i.test(region)))
    return "bound_regions must be regions such as europe-west1";
  const regions = role.bound_regions.map((region) => region.toLowerCase());
  if (regions.length > 0 && !zones.every((zone) => regions.includes(regionOf(zone.toLowerCase()))))
    return "an instance must meet both bound_zones and bound_regions, but a zone is in none of the regions: remove one of the bounds";
  return role.bound_instance_groups.some((group) => group.includes("/"))
    ? "bound_instance_groups must be names, not links"
    : undefined;
}

function bodyOf({ max_jwt_exp, allow_gce_inference, ...role }: Omit<GcpRole, "token">) {
  const { bound_zones, bound_regions, bound_instance_groups, bound_labels: labels, ...common } = role;
  const bound_labels = Object.fromEntries(labels.map(labelOf));
  return {
    ...common,
    ...(role.type === "iam" && { max_jwt_exp, allow_gce_inference }),
    ...(role.type === "gce" && { bound_zones, bound_regions, bound_instance_groups, bound_labels }),
  };
}
