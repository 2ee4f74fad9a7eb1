/** Fills a Vault with a mount of each type and an object of each kind in the catalogue, with as few settings as Vault takes. */
import { type BackendEntry, CATALOGUE, type RouteEntry } from "@strongroom/catalogue";
import { eventually } from "@strongroom/runtime/testing";
import { SAMPLE_BODIES, SAMPLE_NAME } from "../../quick/routes/samples.ts";
import { KEYTAB, PING_SETTINGS } from "../../quick/transfer/secret-files.ts";
import type { DevServer } from "../dev-process.ts";

type Body = Readonly<Record<string, unknown>>;

/** A write to Vault. */
export interface Sample {
  /** The mount and the pattern of the route, such as `pki/roles/:name`. */
  readonly route: string;
  readonly path: string;
  readonly body: Body;
}

interface Services {
  readonly database: Body;
  readonly directory: Body;
}

interface Mount {
  readonly at: string;
  readonly path: string;
  readonly body: Body;
  /** Absent for a mount that stays empty. */
  readonly backend?: BackendEntry;
}

/** Vault calls a cloud to create these, and it has no network. */
const IN_A_CLOUD = /^(?:gcp\/(?:impersonated-account|static-account|roleset)|azure\/roles|aws\/static-roles)\//;

/** The import cannot write these, because their secrets are missing or a write changes another system. */
const BY_HAND = [
  "identity/mfa/method/pingid/:method_id",
  "auth/cert/crls/:name",
  "auth/kerberos/config",
  "ldap/static-role/*name",
  "ldap/library/*name",
];

const NO_ROUTE = /: 404 .*(?:unsupported path|enterprise-only|Invalid path for a versioned)/;

/** The types and aliases of all backends, each with the name of its mount. The first mount of a backend gets its objects. */
const MOUNTS = CATALOGUE.flatMap((backend): Mount[] => {
  const { category, type, aliases = [], options } = backend;
  if (category === "system" || type === "cubbyhole") return [];
  const [table, prefix] = category === "auth" ? ["sys/auth", "auth/"] : ["sys/mounts", ""];
  const mount = (name: string, as: string) => ({
    at: `${table}/${name}`,
    path: `${prefix}${name}/`,
    body: { type: as, options },
  });
  const filled = { ...mount(type + (options?.["version"] ?? ""), type), backend };
  return [filled, ...[type, ...aliases].map((as) => mount(`empty-${as}${options?.["version"] ?? ""}`, as))];
});

/** Returns the routes that got an object, the errors of those that Vault has and that got none, and the samples of `BY_HAND`. */
export async function fillWithDefaults(vault: DevServer, services: Services) {
  const post = (path: string, body: Body = {}) => vault.ask("POST", path, body);
  for (const { at, body } of MOUNTS) await post(at, body);
  await eventually(() => vault.ask("GET", "kv2/config"));
  const filled = [
    ...CATALOGUE.filter(({ category }) => category === "system").map((backend) => ({ path: backend.type, backend })),
    ...MOUNTS.flatMap(({ path, backend }) => (backend === undefined ? [] : { path, backend })),
  ];
  const special = await specialSamples(vault, services);
  const written: string[] = [];
  const refused: string[] = [];
  const byHand: Sample[] = [];
  for (const { path, backend } of filled) {
    for (const sample of samplesOf(path, backend, special)) {
      if (BY_HAND.includes(sample.route)) byHand.push(sample);
      else {
        await post(sample.path, sample.body).then(
          () => written.push(sample.route),
          (error: unknown) => NO_ROUTE.test(String(error)) || refused.push(String(error)),
        );
      }
    }
  }
  return { written, refused, byHand };
}

function samplesOf(
  mount: string,
  { routes }: BackendEntry,
  special: Readonly<Record<string, Partial<Sample>>>,
): Sample[] {
  const isCopied = ({ object, pattern }: RouteEntry): boolean =>
    object !== undefined && object.stays === undefined && !IN_A_CLOUD.test(mount + pattern);
  return routes.filter(isCopied).map(({ pattern }) => {
    const route = mount + pattern;
    // Vault chooses the ID of an MFA method, an entity, a group and an alias.
    const path = route.replace(/\/(?:id\/:id|:method_id)$/, "").replace(/[:*]\w+/g, SAMPLE_NAME);
    return { route, path, body: SAMPLE_BODIES[route] ?? {}, ...special[route] };
  });
}

/** Returns the samples for which those of our own routes do not do, and creates the objects that they refer to. */
async function specialSamples(vault: DevServer, services: Services): Promise<Record<string, Partial<Sample>>> {
  const post = (path: string, body: Body = {}) => vault.ask("POST", path, body);
  const { accessor } = await vault.ask("GET", "sys/auth/userpass");
  const entity = await post("identity/entity", { name: "with-alias" });
  const group = await post("identity/group", { name: "with-alias", type: "external" });
  const method = await post("identity/mfa/method/totp", { issuer: "enforced" });
  const root = await post("pki/root/generate/internal", { key_type: "ec", common_name: "Root" });
  const crl = await vault.ask("GET", "pki/cert/crl");
  await post("ssh/config/ca", { key_type: "ed25519" });
  const alias = (of: Body): Body => ({ name: SAMPLE_NAME, mount_accessor: accessor, canonical_id: of["id"] });
  const bodies: Readonly<Record<string, Body>> = {
    "sys/audit/*path": { type: "file", options: { file_path: "discard" } },
    "sys/config/cors": { allowed_origins: ["https://example.test"] },
    "identity/entity-alias/id/:id": alias(entity),
    "identity/group-alias/id/:id": alias(group),
    "identity/mfa/method/totp/:method_id": { issuer: SAMPLE_NAME },
    "identity/mfa/method/duo/:method_id": { api_hostname: "127.0.0.1:1", integration_key: "i", secret_key: "s" },
    "identity/mfa/method/okta/:method_id": { org_name: "shop", api_token: "t" },
    "identity/mfa/method/pingid/:method_id": { settings_file_base64: btoa(PING_SETTINGS) },
    "identity/mfa/login-enforcement/:name": { mfa_method_ids: [method["method_id"]], auth_method_types: ["userpass"] },
    "identity/oidc/config": { issuer: "https://example.test" },
    "database/config/:name": services.database,
    "pki/config/issuers": { default: root["issuer_id"] },
    "pki/config/keys": { default: root["key_id"] },
    "pki/config/cluster": { path: "https://example.test/v1/pki" },
    "pki/roles/:name": {},
    "ldap/config": services.directory,
    "ldap/static-role/*name": { username: "batch", rotation_period: "1h" },
    "ldap/library/*name": { service_account_names: ["ada"] },
    "aws/config/lease": { lease: "1h", lease_max: "2h" },
    "kubernetes/config": { kubernetes_host: "https://127.0.0.1:1" },
    "ssh/roles/:role": { key_type: "ca", allow_user_certificates: true },
    "ssh/config/zeroaddress": { roles: ["otp"] },
    "auth/aws/config/sts/:account_id": { sts_role: "arn:aws:iam::123456789012:role/r" },
    "auth/kubernetes/config": {
      kubernetes_host: "https://127.0.0.1:1",
      kubernetes_ca_cert: root["certificate"],
      disable_local_ca_jwt: true,
    },
    "auth/oidc/config": SAMPLE_BODIES["auth/jwt/config"] ?? {},
    "auth/cert/crls/:name": { crl: crl["certificate"] },
    "auth/kerberos/config": { keytab: KEYTAB.toString("base64"), service_account: "a" },
    "auth/okta/config": { org_name: "shop" },
  };
  await post("ssh/roles/otp", { key_type: "otp", default_user: "u" });
  return {
    ...Object.fromEntries(Object.entries(bodies).map(([route, body]) => [route, { body }])),
    "pki/issuer/:issuer_ref": { path: "pki/issuer/default" },
    "database/static-roles/:name": {
      path: "database/static-roles/batch",
      body: { db_name: SAMPLE_NAME, username: "batch", rotation_period: "1h" },
    },
    "pki/key/:key_ref": { path: "pki/key/default" },
    "auth/aws/config/sts/:account_id": {
      path: "auth/aws/config/sts/123456789012",
      body: bodies["auth/aws/config/sts/:account_id"] ?? {},
    },
  };
}
