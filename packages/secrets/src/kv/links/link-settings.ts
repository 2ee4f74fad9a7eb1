/** The settings of a link: as declared, checked and shown. */

import {
  checkBodyPath,
  type Fields,
  type FormHints,
  formatDuration,
  invalidField,
  type JsonValue,
  type PublicPart,
  publicAddress,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present, toHex, trimAround } from "@strongroom/runtime";
import { checkKey } from "../secret-key.ts";
import type { Link } from "./link-rows.ts";
import { checkAccess, NAME_RULES, VAULT_SERVICES, type VaultAccess, type VaultService } from "./vaults/vault-access.ts";

export const LINK_FIELDS = {
  name: { type: "string", description: "The name of the link." },
  direction: {
    type: "string",
    choices: ["mirror", "push"],
    description: "mirror copies the vault into the folder; push copies the folder to the vault.",
  },
  service: { type: "string", choices: VAULT_SERVICES as readonly string[], description: "aws, gcp or azure." },
  folder: { type: "string", meaning: "folder", description: "The folder of this mount; / for all of it." },
  prefix: { type: "string", description: "The start of the secrets' names in the vault (default: none)." },
  policies: {
    type: "comma-string-slice",
    namesPolicies: true,
    description: "The policies that each secret is checked against.",
  },
  interval: {
    type: "duration",
    description: "The time between two full syncs (default: 1m for a mirror, 1h for a push).",
  },
  values: {
    type: "string",
    choices: ["auto", "text", "json"],
    description: "auto (default); text for a mirror that parses no JSON; json for a push that always sends JSON.",
  },
  overwrite: { type: "bool", description: "Replaces the values of secrets that exist at the target already." },
  delete: { type: "bool", description: "Deletes softly what the link has written, once it is gone at the source." },
  adopt: { type: "bool", description: "Starts a stopped link again, with this token as its owner." },
  endpoint: {
    type: "string",
    secret: publicAddress as PublicPart,
    meaning: "trimmed",
    description: "The address of the vault. Required for Azure.",
  },
  use_node_credentials: {
    type: "bool",
    description: "Uses the leader's own cloud identity. Only in the root namespace.",
  },
  region: { type: "string", meaning: "trimmed", description: "AWS: the region." },
  // An ID, which the read shows.
  access_key: { type: "string", secret: false, meaning: "trimmed", description: "AWS: the ID of an access key." },
  secret_key: {
    type: "string",
    secret: true,
    meaning: "trimmed",
    description: "AWS: the secret of the access key. It is never shown.",
  },
  project: { type: "string", meaning: "trimmed", description: "Google: the project." },
  credentials: {
    type: "string",
    secret: true,
    meaning: "trimmed",
    size: "medium",
    description: "Google: the key file of a service account. It is never shown.",
  },
  tenant_id: { type: "string", meaning: "trimmed", description: "Azure: the tenant." },
  client_id: {
    type: "string",
    meaning: "trimmed",
    description: "Azure: the application, or a user-assigned identity of the node.",
  },
  client_secret: {
    type: "string",
    secret: true,
    meaning: "trimmed",
    description: "Azure: the secret of the application. It is never shown.",
  },
  environment: { type: "string", meaning: "trimmed", description: "Azure: the cloud (default: AzurePublicCloud)." },
  authority_host: {
    type: "string",
    secret: publicAddress as PublicPart,
    meaning: "trimmed",
    description: "Azure: the address that issues tokens, if it is not that of the cloud.",
  },
} as const;

export type Given = Fields<typeof LINK_FIELDS>;

/** The fields of each service, with the member that each sets. */
const SERVICE_FIELDS = {
  aws: [
    ["region", "region"],
    ["access_key", "accessKey"],
    ["secret_key", "secret"],
  ],
  gcp: [
    ["project", "project"],
    ["credentials", "secret"],
  ],
  azure: [
    ["tenant_id", "tenantId"],
    ["client_id", "clientId"],
    ["environment", "environment"],
    ["authority_host", "authorityHost"],
    ["client_secret", "secret"],
  ],
} as const;

export const LINK_FORM: FormHints = {
  required: ["direction", "service", "folder", "policies"],
  common: [
    "prefix",
    "endpoint",
    "region",
    "access_key",
    "secret_key",
    "project",
    "credentials",
    "tenant_id",
    "client_id",
    "client_secret",
    "use_node_credentials",
  ],
  conditions: VAULT_SERVICES.map((service) => ({
    when: "service",
    is: [service],
    fields: SERVICE_FIELDS[service].map(([field]) => field),
  })),
};

const NO_ACCESS = {
  endpoint: "",
  region: "",
  project: "",
  environment: "",
  authorityHost: "",
  tenantId: "",
  clientId: "",
  accessKey: "",
  secret: "",
  usesNode: false,
};
const MIN_INTERVAL_S = 5;
const MAX_INTERVAL_S = 86_400;
const MAX_POLICIES = 64;

/** `before` with the fields of the request, and with the permissions of its token. Throws `LogicalError`. */
export async function changedLink(context: RequestContext, before: Link | undefined, given: Given): Promise<Link> {
  const fixed = <T extends string>(field: string, value: T | undefined, stored: T | undefined): T => {
    if (stored !== undefined && (value ?? stored) !== stored)
      throw refused(`${field} cannot be changed: create another link`);
    const result = value ?? stored;
    if (result === undefined) throw invalidField(`${field} is required`);
    return result;
  };
  const direction = fixed("direction", choice(given, "direction", LINK_FIELDS.direction.choices), before?.direction);
  const service = fixed("service", choice(given, "service", VAULT_SERVICES), before?.access.service);
  const folder = fixed("folder", folderOf(given.get("folder")), before?.folder);
  const prefix = fixed("prefix", given.get("prefix") ?? before?.prefix ?? "", before?.prefix);
  const { forbidden, maxLength } = NAME_RULES[service];
  // Only AWS itself creates names with "!", such as rds!db-1 for a password that it rotates.
  const creatable = service === "aws" && direction === "mirror" ? prefix.replaceAll("!", "") : prefix;
  if (creatable.search(forbidden) >= 0 || prefix.length >= maxLength)
    throw invalidField("no name in this vault can begin with the prefix");
  const intervalSeconds = given.get("interval") ?? before?.intervalSeconds ?? (direction === "mirror" ? 60 : 3600);
  if (intervalSeconds < MIN_INTERVAL_S || intervalSeconds > MAX_INTERVAL_S)
    throw invalidField("interval must be between 5s and 24h");
  const policies = given.get("policies") ?? before?.delegation.policies ?? [];
  if (policies.length === 0 || policies.length > MAX_POLICIES)
    throw invalidField(`policies must name 1 to ${MAX_POLICIES} policies`);
  return {
    id: before?.id ?? toHex(context.entropy.bytes(16)),
    revision: (before?.revision ?? 0) + 1,
    direction,
    folder,
    prefix,
    values: choice(given, "values", ["auto", direction === "mirror" ? "text" : "json"]) ?? before?.values ?? "auto",
    overwrites: given.get("overwrite") ?? before?.overwrites ?? false,
    deletes: given.get("delete") ?? before?.deletes ?? false,
    intervalSeconds,
    delegation: await present(context.delegate, "a request changes a link")(policies),
    access: changedAccess(context, before?.access ?? { ...NO_ACCESS, service }, given),
  };
}

/** The settings without the credentials. */
export function shownSettings({ access, delegation, ...link }: Link): { readonly [name: string]: JsonValue } {
  const own = SERVICE_FIELDS[access.service].flatMap(([field, member]) =>
    member === "secret" ? [] : [[field, access[member]]],
  );
  return {
    delete: link.deletes,
    direction: link.direction,
    endpoint: access.endpoint,
    folder: link.folder || "/",
    interval: formatDuration(link.intervalSeconds),
    overwrite: link.overwrites,
    policies: delegation.policies,
    prefix: link.prefix,
    service: access.service,
    use_node_credentials: access.usesNode,
    values: link.values,
    ...Object.fromEntries(own),
  };
}

function changedAccess({ mount }: RequestContext, before: VaultAccess, given: Given): VaultAccess {
  const { service } = before;
  refuseOtherFields(service, given);
  const access: { -readonly [K in keyof VaultAccess]: VaultAccess[K] } = {
    ...before,
    endpoint: given.get("endpoint") ?? before.endpoint,
    secret: "",
  };
  for (const [field, member] of SERVICE_FIELDS[service]) access[member] = given.get(field)?.trim() ?? access[member];
  // Stored credentials go only to the addresses, and with the identity, for which they were given.
  const inherits = (["endpoint", "environment", "authorityHost", "tenantId", "clientId", "accessKey"] as const).every(
    (member) => access[member] === before[member],
  );
  access.usesNode = given.get("use_node_credentials") ?? (inherits && before.usesNode && access.secret === "");
  if (access.usesNode) {
    if (mount.mayUseNodeCredentials !== true) throw refused("only the root namespace may use the node's credentials");
    if (access.secret !== "" || given.get("access_key"))
      throw invalidField("give either credentials or use_node_credentials");
    access.accessKey = "";
  } else if (access.secret === "") {
    if (!inherits || before.secret === "") {
      const [field] = present(SERVICE_FIELDS[service].at(-1), "a service has a secret");
      throw invalidField(
        `${field} or use_node_credentials is required for a new link, and for a new endpoint or identity`,
      );
    }
    access.secret = before.secret;
  }
  checkAccess(access);
  return access;
}

function refuseOtherFields(service: VaultService, given: Given): void {
  for (const other of VAULT_SERVICES.filter((each) => each !== service)) {
    for (const [field] of SERVICE_FIELDS[other])
      if (given.get(field)) throw invalidField(`${field} is a setting of ${other}, not of ${service}`);
  }
}

function choice<const T extends string>(
  given: Given,
  field: "direction" | "service" | "values",
  choices: readonly T[],
): T | undefined {
  const value = given.get(field);
  const chosen = choices.find((each) => each === value);
  if (value !== undefined && chosen === undefined) throw invalidField(`${field} must be one of ${choices.join(", ")}`);
  return chosen;
}

export function folderOf(text: string | undefined): string | undefined {
  if (text === undefined || text === "") return undefined;
  const name = trimAround(text, "/");
  if (name === "") return "";
  checkBodyPath(checkKey(name));
  return `${name}/`;
}
