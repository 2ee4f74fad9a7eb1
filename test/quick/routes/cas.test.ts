/** Gives each field that declares `isCa` to a connection that would not use it. */
import { LOCALHOST_CERTIFICATE as CA } from "@strongroom/api/testing";
import type { FieldSchema, FieldSchemas } from "@strongroom/logical";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { MOUNT_PATHS, pathOf, type Route, RouteTable } from "./route-table.ts";

type Body = Readonly<Record<string, unknown>>;

const HTTP = "http://127.0.0.1:1";
const LOGIN = { username: "u", password: "p", verify_connection: false };
const REDIS = { ...LOGIN, plugin_name: "redis-database-plugin", host: "127.0.0.1", port: 1 };
const MYSQL = { ...LOGIN, plugin_name: "mysql-database-plugin", connection_url: "u:p@tcp(127.0.0.1:1)/" };
const NO_KEYS = { jwt_validation_pubkeys: [], skip_jwks_validation: true };
const DIRECTORY = { certificate: [{ starttls: false }] };
const API_SERVER = { kubernetes_ca_cert: [{ kubernetes_host: HTTP }] };
const SOURCES = [{ jwks_url: HTTP }, { oidc_discovery_url: HTTP }].map((source) => ({ ...NO_KEYS, ...source }));
const PROVIDER = {
  oidc_discovery_ca_pem: SOURCES,
  jwks_ca_pem: SOURCES,
  "jwks_pairs.jwks_ca_pem": [{ ...NO_KEYS, jwks_pairs: [{ jwks_url: HTTP, jwks_ca_pem: CA }] }],
};

/** For each route and field, the changes to the route's sample with which the CA has no effect. */
const UNUSED: Readonly<Record<string, Readonly<Record<string, readonly Body[]>>>> = {
  "auth/jwt/config": PROVIDER,
  "auth/oidc/config": PROVIDER,
  "auth/kerberos/config/ldap": DIRECTORY,
  "auth/kubernetes/config": API_SERVER,
  "auth/ldap/config": DIRECTORY,
  "database/config/:name": {
    ca_cert: [{ ...REDIS, tls: false }, {}],
    pem_bundle: [{}],
    pem_json: [{}],
    tls_ca: [
      { connection_url: "postgresql://admin:p@127.0.0.1:1/shop?sslmode=disable" },
      { ...REDIS, tls: false },
      { ...MYSQL, connection_url: `${MYSQL.connection_url}?tls=preferred` },
    ],
  },
  "kubernetes/config": API_SERVER,
  "kv2/rotation/*path": { webhook_ca_cert: [{ webhook_url: HTTP, key: "a" }] },
  "ldap/config": DIRECTORY,
  "rabbitmq/config/connection": { tls_ca: [{}] },
  "sys/approvals/webhook": { webhook_ca_cert: [{ webhook_url: HTTP }] },
  "sys/move": { ca_cert: [{ source: "old/", addresses: [HTTP] }] },
  "sys/storage/raft/snapshot-auto/config/:name": {
    aws_s3_ca_certificate: [{}, { aws_s3_endpoint: "127.0.0.1:1", aws_s3_disable_tls: true }],
  },
};
/** The bridge refuses every address without TLS. */
const ALWAYS_TLS = "sys/bridge/open";

function flattened(fields: FieldSchemas, prefix = ""): (readonly [string, FieldSchema])[] {
  return Object.entries(fields).flatMap(([name, field]) => [
    [prefix + name, field] as const,
    ...flattened(field.members ?? {}, `${prefix}${name}.`),
  ]);
}

const caFieldsOf = ({ definition }: Route): string[] =>
  flattened(definition.fields).flatMap(([name, { isCa }]) => (isCa ? [name] : []));

async function opened(mount: string): Promise<RouteTable> {
  const table = await RouteTable.open(mount);
  onTestFinished(() => table.close());
  return table;
}

async function tryUnused(table: RouteTable, route: Route, field: string, change: Body): Promise<void> {
  const [path, label] = [pathOf(route), `${route.name} ${field} ${JSON.stringify(change)}`];
  const body = { ...route.sample, ...(!field.includes(".") && { [field]: CA }), ...change };
  const write = async (more: Body) =>
    (await table.awaited(path, table.send("update", path, { ...body, ...more }))).error;
  const refusal = new RegExp(`^${field.split(".").at(-1)} would not protect .* allow_unused_ca=true`);
  const expectShown = async (allowed: true | undefined): Promise<void> => {
    if (route.definition.operations.read === undefined) return;
    expect(((await table.send("read", path)).data as Body)["allow_unused_ca"], label).toBe(allowed);
  };
  expect(await write({}), label).toMatch(refusal);
  // This stores the row that 0.7.0 has stored without the field.
  expect(await write({ allow_unused_ca: true }), label).toBeUndefined();
  expect(await write({}), label).toBeUndefined();
  await expectShown(true);
  expect(await write({ allow_unused_ca: false }), label).toMatch(refusal);
  if (field.includes(".")) return;
  expect(await write({ [field]: "" }), label).toBeUndefined();
  await expectShown(undefined);
}

beforeAll(cutOffNetwork);

describe("a field with the CA of a connection", () => {
  it("is declared, and has a case here", async () => {
    const table = await new RouteTable().start(MOUNT_PATHS, {});
    onTestFinished(() => table.close());
    const routes = MOUNT_PATHS.flatMap((mount) => table.routes(mount));
    const declared = routes.flatMap((route) => caFieldsOf(route).map((field) => `${route.name} ${field}`));
    const tried = Object.entries(UNUSED).flatMap(([name, fields]) =>
      Object.keys(fields).map((field) => `${name} ${field}`),
    );
    expect(declared.toSorted()).toEqual([...tried, `${ALWAYS_TLS} ca_cert`].toSorted());
    const undeclared = routes.flatMap(({ name, definition }) =>
      flattened(definition.fields).flatMap(([field, { pem, isCa }]) =>
        pem?.join() === "certificate" && !isCa ? [`${name} ${field}`] : [],
      ),
    );
    expect(undeclared).toEqual([]);
  });

  it.each(Object.entries(UNUSED))(
    "of %s is refused if unused, unless the stored settings have it so",
    async (name, cases) => {
      const mount = MOUNT_PATHS.find((path) => name.startsWith(path)) ?? "";
      const table = await opened(mount);
      const route = table.routes(mount).find((each) => each.name === name) as Route;
      for (const [field, changes] of Object.entries(cases))
        for (const change of changes) await tryUnused(table, route, field, change);
    },
  );

  it("of the bridge is refused beside plain HTTP", async () => {
    const { error } = await (await opened("sys/")).send("update", ALWAYS_TLS, {
      address: HTTP,
      ca_cert: CA,
      token: "t",
    });
    expect(error).toContain("needs verified TLS");
  });

  it.each([
    ["auth/ldap/", "config", { certificate: CA }, { starttls: true }],
    ["auth/kerberos/", "config/ldap", { certificate: CA }, { starttls: true }],
    ["ldap/", "config", { certificate: CA }, { starttls: true }],
    ["ldap/", "config", { certificate: CA, url: "ldaps://127.0.0.1:1", starttls: false }, { starttls: false }],
    ["database/", "config/cache", { ...REDIS, ca_cert: CA }, { connection_details: { tls: true } }],
    ["database/", "config/cache", { ...REDIS, ca_cert: "", tls: false }, { connection_details: { tls: false } }],
    // Terraform's provider sends this text for no CA.
    ["database/", "config/cache", { ...REDIS, ca_cert: "0", tls: false }, { connection_details: { tls: false } }],
  ])("of %s%s turns TLS on where it needs that, case %#", async (mount, path, body, expected) => {
    const table = await opened(mount);
    expect((await table.send("update", mount + path, body)).error).toBeUndefined();
    expect((await table.send("read", mount + path)).data).toMatchObject(expected);
  });

  it("leaves a stored connection without TLS until a write withdraws allow_unused_ca", async () => {
    const table = await opened("auth/ldap/");
    const after = async (body: Body): Promise<unknown[]> => {
      await table.call("update", "auth/ldap/config", body);
      const { starttls, allow_unused_ca } = (await table.send("read", "auth/ldap/config")).data as Body;
      return [starttls, allow_unused_ca];
    };
    expect(await after({ certificate: CA, allow_unused_ca: true })).toEqual([false, true]);
    expect(await after({ userattr: "uid" })).toEqual([false, true]);
    expect(await after({ allow_unused_ca: false })).toEqual([true, undefined]);
  });
});
