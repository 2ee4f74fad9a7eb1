import { beforeAll, expect, it, onTestFinished } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { RouteTable } from "./route-table.ts";
import { SAMPLE_BODIES } from "./samples.ts";

beforeAll(() => cutOffNetwork());

async function emptyMountOf(path: string): Promise<RouteTable> {
  const table = await new RouteTable().start([/^(?:auth\/)?\w+\//.exec(path)?.[0] ?? ""], {});
  onTestFinished(() => table.close());
  return table;
}

const OTP = { key_type: "otp", default_user: "u", cidr_list: "127.0.0.0/8" };
const USER = { bound_iam_principal_arn: "arn:aws:iam::123456789012:user/a" };
const LONE_ID = { access_key: "a", iam_endpoint: "http://127.0.0.1:1", sts_endpoint: "http://127.0.0.1:1" };
const KEY = { ...LONE_ID, secret_key: "s" };
const RADIUS = { host: "127.0.0.1", port: 1, secret: "s" };
const RADIUS_LOGIN = ["auth/radius/login/a", { password: "p" }] as const;
const LDIF = { creation_ldif: "dn: cn=a\ncn: a", deletion_ldif: "dn: cn=a\nchangetype: delete" };
const RABBIT = { username: "u", password: "p", verify_connection: false };
const DATABASE = { ...RABBIT, allowed_roles: "*", port: 1 };
const REDIS = { ...DATABASE, plugin_name: "redis-database-plugin", host: "127.0.0.1" };
const CASSANDRA = { ...DATABASE, plugin_name: "cassandra-database-plugin", hosts: "127.0.0.1" };
const AZURE = { ...SAMPLE_BODIES["azure/config"], tenant_id: "a b" };
const POD_CONFIG = { kubernetes_host: "http://127.0.0.1:1", service_account_jwt: "t" };
const POD_ROLE = { allowed_kubernetes_namespaces: "a", kubernetes_role_name: "a" };

it.each([
  ["auth/aws/config/client", { ...KEY, iam_endpoint: "a b" }, "iam_endpoint", ["auth/aws/config/rotate-root", {}]],
  ["auth/aws/config/sts/shop", { sts_role: "r" }, "account_id", undefined],
  ["auth/aws/role/a", { bound_iam_principal_arn: "a", resolve_aws_unique_ids: false }, "principal_arn", undefined],
  [
    "auth/github/config",
    { organization: "a b", organization_id: -1, base_url: "http://127.0.0.1:1" },
    "organization_id",
    ["auth/github/login", { token: "t" }],
  ],
  ["auth/kubernetes/config", { kubernetes_host: "a b" }, "kubernetes_host", undefined],
  ["auth/ldap/config", { url: "a" }, "url", ["auth/ldap/login/a", { password: "p" }]],
  ["auth/radius/config", { ...RADIUS, host: "127.0.0.1:1" }, "host", RADIUS_LOGIN],
  ["auth/radius/config", { ...RADIUS, port: 0 }, "port", RADIUS_LOGIN],
  ["auth/radius/config", { ...RADIUS, nas_port: -1 }, "nas_port", RADIUS_LOGIN],
  ["auth/radius/config", { ...RADIUS, nas_identifier: "a".repeat(254) }, "nas_identifier", RADIUS_LOGIN],
  ["ldap/config", { url: "a", binddn: "a", bindpass: "p" }, "url", ["ldap/rotate-root", {}]],
  ["ldap/role/a", { ...LDIF, default_ttl: 2, max_ttl: 1 }, "max_ttl", undefined],
  ["aws/config/root", LONE_ID, "secret_key", ["aws/static-roles/a", { username: "a", rotation_period: "1h" }]],
  ["auth/aws/config/client", LONE_ID, "secret_key", ["auth/aws/role/a", USER]],
  ["auth/aws/config/sts/1234567890123", { sts_role: "r" }, "account_id", undefined],
  ["gcp/config", { credentials: '{"a":"b"}' }, "credentials", ["gcp/config/rotate-root", {}]],
  ["gcp/config", { ttl: 2, max_ttl: 1 }, "max_ttl", undefined],
  ["auth/gcp/config", { credentials: "{}" }, "credentials", ["auth/gcp/config/rotate-root", {}]],
  ["auth/gcp/role/a", { type: "gce", bound_projects: "a", bound_zones: "a" }, "bound_zones", undefined],
  ["auth/okta/config", { org_name: "a.shop", api_token: "a b" }, "api_token", undefined],
  ["kubernetes/config", { kubernetes_ca_cert: "x" }, "kubernetes_ca_cert", undefined],
  ["azure/config", AZURE, "tenant_id", ["azure/rotate-root", {}]],
  ["auth/azure/config", { tenant_id: "a b", resource: "r" }, "tenant_id", undefined],
  ["auth/gcp/config", { gce_alias: "x" }, "gce_alias", undefined],
  ["auth/ldap/config", { groupfilter: "(a={{.X}})", max_page_size: 2 ** 31 }, "groupfilter", undefined],
  ["aws/roles/a", { credential_type: "assumed_role", iam_tags: "a=b" }, "iam_tags", undefined],
  ["ssh/roles/a", { ...OTP, port: 70_000 }, "port", ["ssh/creds/a", { ip: "127.0.0.1" }]],
] as const)("%s stores %j, and warns of %s", async (path, body, setting, later) => {
  const table = await emptyMountOf(path);
  for (let writes = 0; writes < 2; writes++)
    expect(await table.call("update", path, body)).toMatchObject({ warnings: [expect.stringContaining(setting)] });
  expect(await table.send("read", path)).toMatchObject({ status: 200 });
  if (later) expect((await table.send("update", later[0], later[1])).error).toContain(setting);
});

it.each([
  ["aws/config/root", { access_key: "b", secret_key: "s" }, LONE_ID],
  ["gcp/config", SAMPLE_BODIES["gcp/config"], { credentials: "{}" }],
])("%s lets a credential replace such a value, but not the reverse", async (path, whole, useless) => {
  const table = await emptyMountOf(path);
  for (const body of [useless, whole]) await table.call("update", path, body);
  expect(await table.send("update", path, useless)).toMatchObject({ status: 400 });
});

it.each([
  [
    "sts_endpoint",
    "aws/",
    { "config/root": { ...KEY, sts_endpoint: "a b" }, "roles/a": { credential_type: "session_token" } },
  ],
  [
    "username_template",
    "aws/",
    { "config/root": { ...KEY, username_template: "{{random 65}}" }, "roles/a": { credential_type: "iam_user" } },
  ],
  [
    "kubernetes_host",
    "kubernetes/",
    { config: { kubernetes_host: "a b", service_account_jwt: "t" }, "roles/a": POD_ROLE },
  ],
  [
    "name_template",
    "kubernetes/",
    {
      config: POD_CONFIG,
      "roles/a": { ...POD_ROLE, name_template: "A" },
    },
  ],
  [
    "connection_uri",
    "rabbitmq/",
    { "config/connection": { ...RABBIT, connection_uri: "a" }, "roles/a": { tags: "a" } },
  ],
  [
    "not_after",
    "pki/",
    {
      "root/generate/internal": { common_name: "a", key_type: "ec" },
      "roles/a": { not_after: "a", key_type: "ec", require_cn: false },
    },
  ],
  [
    "signature_bits",
    "pki/",
    {
      "root/generate/internal": { common_name: "a" },
      "roles/a": { signature_bits: 7, key_type: "ec", require_cn: false, ttl: 60 },
    },
  ],
  ["port", "database/", { "config/a": { ...REDIS, port: 70_000 }, "roles/a": { db_name: "a" } }],
  ["port", "database/", { "config/a": { ...CASSANDRA, port: 70_000 }, "roles/a": { db_name: "a" } }],
  ["consistency", "database/", { "config/a": { ...CASSANDRA, consistency: "x" }, "roles/a": { db_name: "a" } }],
  [
    "username_template",
    "aws/",
    { "config/root": { ...KEY, username_template: "{{" }, "roles/a": { credential_type: "iam_user" } },
  ],
  [
    "username_template",
    "ldap/",
    {
      config: { url: "ldap://127.0.0.1:1", binddn: "a", bindpass: "p" },
      "role/a": { ...LDIF, username_template: "{{" },
    },
  ],
  ["invalid name_template", "kubernetes/", { config: POD_CONFIG, "roles/a": { ...POD_ROLE, name_template: "{{.X}}" } }],
  [
    "service_account_name",
    "kubernetes/",
    { config: POD_CONFIG, "roles/a": { allowed_kubernetes_namespaces: "a", service_account_name: "A_" } },
  ],
])("a useless %s is named by its write and by a request for a credential of %s", async (setting, mount, writes) => {
  const table = await emptyMountOf(mount);
  const responses: unknown[] = [];
  for (const [path, body] of Object.entries(writes)) responses.push(await table.call("update", mount + path, body));
  expect(responses).toContainEqual(expect.objectContaining({ warnings: [expect.stringContaining(setting)] }));
  const path = mount === "pki/" ? "pki/issue/a" : `${mount}creds/a`;
  expect((await table.send(/rabbitmq|database|ldap/.test(mount) ? "read" : "update", path)).error).toContain(setting);
});

it.each([
  ["auth/aws/config/client", "sts_endpoint", {}],
  ["auth/kubernetes/config", "kubernetes_host", {}],
  ["ldap/config", "url", { binddn: "a", bindpass: "p" }],
  ["rabbitmq/config/connection", "connection_uri", RABBIT],
])("%s refuses a password in %s", async (path, field, others) => {
  const table = await emptyMountOf(path);
  expect((await table.send("update", path, { ...others, [field]: "http://a:b@127.0.0.1:1" })).error).toContain(field);
  expect((await table.send("read", path)).status).not.toBe(200);
});

it.each([
  ["auth/ldap/config", { groupfilter: "(a={{.Username | urlquery}})" }],
  ["ldap/role/a", { ...LDIF, username_template: '{{printf "%x" 1}}' }],
  ["ldap/role/a", { ...LDIF, username_template: "{{", deletion_ldif: "" }],
  ["kubernetes/roles/a", { allowed_kubernetes_namespaces: "a", service_account_name: "../a" }],
])("%s refuses %j, which is unsafe or works only in Vault", async (path, body) => {
  expect(await (await emptyMountOf(path)).send("update", path, body)).toMatchObject({ status: 400 });
});

it.each([
  ["auth/gcp/config", "iam_alias", "x", {}],
  ["auth/gcp/config", "gce_alias", "x", {}],
  ["auth/gcp/config", "credentials", "{}", {}],
  ["auth/radius/config", "nas_identifier", "a".repeat(254), RADIUS],
  ["auth/radius/config", "nas_port", -1, RADIUS],
  ["auth/cert/certs/a", "required_extensions", "x", SAMPLE_BODIES["auth/cert/certs/:name"]],
  ["auth/azure/config", "tenant_id", "com\tmon", { tenant_id: "a", resource: "r" }],
  ["azure/config", "tenant_id", "a b", {}],
  ["auth/ldap/config", "max_page_size", 2 ** 32, {}],
  ["ldap/config", "max_page_size", 2 ** 31, { binddn: "a", bindpass: "p" }],
])("%s stores a %s that only makes a later call fail", async (path, field, value, others) => {
  const table = await emptyMountOf(path);
  await table.call("update", path, others);
  expect((await table.send("update", path, { [field]: value })).status).toBeLessThan(300);
});

it("an SSH role takes a number as the value of an extension", async () => {
  const table = await emptyMountOf("ssh/");
  await table.call("update", "ssh/roles/a", {
    key_type: "ca",
    allow_user_certificates: true,
    default_extensions: { a: 1 },
  });
  expect((await table.send("read", "ssh/roles/a")).data).toMatchObject({ default_extensions: { a: "1" } });
});

it("credentials that are no JSON are refused, as hvac's tests expect", async () => {
  const table = await emptyMountOf("auth/gcp/");
  expect(await table.send("update", "auth/gcp/config", { credentials: "x" })).toMatchObject({ status: 400 });
});

it("a new CA warns of a permitted name that matches nothing", async () => {
  const table = await emptyMountOf("pki/");
  const ca = { common_name: "a", key_type: "ec" };
  const { data } = await table.send("update", "pki/intermediate/generate/internal", ca);
  for (const path of ["pki/root/generate/internal", "pki/root/sign-intermediate"])
    expect(
      await table.call("update", path, { ...ca, ...(data as object), permitted_uri_domains: "https://a.test" }),
    ).toMatchObject({
      warnings: expect.arrayContaining([expect.stringContaining('"https://a.test" permits nothing')]),
    });
});
