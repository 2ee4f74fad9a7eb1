/** Tries each field and operation of Vault's that a backend declares as lacking. */
import { type FieldSchema, type FieldType, OPERATIONS } from "@strongroom/logical";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { MOUNT_PATHS, pathOf, type Route, RouteTable } from "./route-table.ts";

const VALUES: Partial<Record<FieldType, unknown>> = {
  string: "other",
  int: 17,
  duration: 17,
  "comma-string-slice": ["other"],
  "kv-pairs": { a: "b" },
};

const otherValue = (field: FieldSchema): unknown => VALUES[field.type] ?? field.default !== true;

async function opened(...mounts: string[]): Promise<RouteTable> {
  const table = await new RouteTable().start(mounts);
  onTestFinished(() => table.close());
  return table;
}

async function warningsOf(...[table, ...request]: [RouteTable, ...Parameters<RouteTable["call"]>]) {
  const result = await table.call(...request);
  return ("warnings" in result && result.warnings) || [];
}

async function tryField(table: RouteTable, route: Route, name: string, field: FieldSchema): Promise<void> {
  const [path, label] = [pathOf(route), `${route.name} ${name}`];
  const write = (value: unknown) => table.send("update", path, { ...route.sample, [name]: value });
  const read = async () => ((await table.send("read", path)).data as Record<string, unknown> | undefined)?.[name];
  await write(undefined);
  const plain = await write(undefined);
  const isAccepted = async (value: unknown) => {
    const { status, error } = await write(value);
    return plain.status < 400 ? status < 400 : error === plain.error;
  };
  for (const value of [null, "", field.default]) expect(await isAccepted(value), `${label} ${value}`).toBe(true);
  const reads = field.readBack === true && plain.status < 400;
  if (reads) expect(await read(), label).toEqual(field.default ?? expect.toBeOneOf(["", 0, false, []]));
  if (field.lacking === "refused") {
    const error = `${name} is not supported. ${field.description}`;
    expect(await write(otherValue(field)), label).toMatchObject({ status: 400, error });
    return;
  }
  for (const value of [[[1]], otherValue(field)]) expect(await isAccepted(value), label).toBe(true);
  if (reads) expect(await read(), label).toEqual(otherValue(field));
}

beforeAll(cutOffNetwork);

describe.each(MOUNT_PATHS)("below %s", (mount) => {
  it("a lacking field passes with its default, and otherwise reads back or is refused by name", async () => {
    const table = await opened(mount);
    for (const route of table.routes(mount).filter(({ definition }) => definition.operations.update)) {
      for (const [name, field] of Object.entries(route.definition.fields))
        if (field.lenient || field.lacking === "refused") await tryField(table, route, name, field);
    }
    for (const { paths, only = OPERATIONS, feature, instead } of table.backend(mount).missing ?? []) {
      for (const path of paths.map((each) => mount + each.replaceAll("+", "x"))) {
        for (const operation of only) {
          const { status, error } = await table.send(operation, path);
          expect(error, `${operation} ${path}`).toContain(feature);
          expect(error).toContain(instead);
          expect(error).toMatch(
            status === 405 ? /^unsupported operation/ : /^(?:unsupported path|no handler for route)/,
          );
          expect([404, 405]).toContain(status);
        }
      }
    }
  });
});

describe("the value of a field without an effect", () => {
  const ROLE = "auth/aws/role/web";
  const BOUND = { bound_iam_principal_arn: "arn:aws:iam::123456789012:role/*" };
  const dataOf = async (table: RouteTable, path: string) => (await table.send("read", path)).data;

  it("causes a warning, outlasts a write that omits it, and ends with its object", async () => {
    const table = await opened("auth/aws/");
    expect(await warningsOf(table, "update", "auth/aws/role/WEB", { ...BOUND, inferred_aws_region: "eu" })).toEqual([
      "inferred_aws_region has no effect. There are no EC2 logins.",
    ]);
    expect(await table.send("update", ROLE, { token_ttl: 60, role_tag: "" })).toMatchObject({ status: 204 });
    expect(await table.send("update", ROLE, { inferred_aws_region: "us", auth_type: "ec2" })).toMatchObject({
      status: 400,
    });
    expect(await dataOf(table, ROLE)).toMatchObject({ inferred_aws_region: "eu", token_ttl: 60 });
    await table.call("delete", ROLE);
    expect(await table.send("read", ROLE)).toMatchObject({ status: 404 });
    await table.call("update", ROLE, BOUND);
    expect(await dataOf(table, ROLE)).toMatchObject({ inferred_aws_region: "" });
  });

  it("is kept by a patch, and reset by null or by a write of the whole object", async () => {
    const table = await opened("auth/jwt/");
    const { sample = {} } = table.routes("auth/jwt/").find(({ name }) => name === "auth/jwt/config") ?? {};
    const name = "unsupported_critical_cert_extensions";
    for (const [operation, body, expected] of [
      ["patch", { default_role: "a" }, ["1.2.3"]],
      ["patch", { [name]: null }, []],
      ["update", sample, []],
    ] as const) {
      await table.call("update", "auth/jwt/config", { ...sample, [name]: "1.2.3" });
      await table.call(operation, "auth/jwt/config", body);
      expect(await dataOf(table, "auth/jwt/config")).toHaveProperty(name, expected);
    }
  });

  it("reads back from a mount's settings, and from those of a connection", async () => {
    const table = await opened("database/");
    await table.call("update", "sys/mounts/other", { type: "kv", config: { identity_token_key: "key" } });
    await table.call("update", "sys/mounts/other/tune", { allowed_managed_keys: "a,b" });
    const unused = { identity_token_key: "key", allowed_managed_keys: ["a", "b"] };
    expect(await dataOf(table, "sys/mounts/other/tune")).toMatchObject(unused);
    expect(await dataOf(table, "sys/mounts/other")).toMatchObject({ config: unused });
    await table.call("update", "database/config/sample", { use_private_ip: true, verify_connection: false });
    expect(await dataOf(table, "database/config/sample")).toMatchObject({
      connection_details: { use_private_ip: true },
    });
  });
});

it("a password policy shows its entropy_source only if it was written", async () => {
  const table = await opened();
  const policy = 'length = 8 rule "charset" { charset = "abcdef" }';
  for (const body of [{ policy, entropy_source: "platform" }, { policy }]) {
    await table.call("update", "sys/policies/password/own", body);
    expect((await table.send("read", "sys/policies/password/own")).data).toEqual(body);
  }
});

it("the Azure engine without a configuration shows only the five settings that hvac expects", async () => {
  const table = await opened("azure/");
  await table.call("delete", "azure/config");
  const empty = { subscription_id: "", tenant_id: "", client_id: "", environment: "", root_password_ttl: 0 };
  expect((await table.send("read", "azure/config")).data).toEqual(empty);
});

describe("a member of an object", () => {
  const ITEM = { input: "dGV4dA==" };
  const ENTRY = { serial_number: "1", revocation_time: "2020-01-01T00:00:00Z" };
  const EXTENSION = { id: "1.2.3", value: "BQA=", typo: 1 };

  it.each([
    ["sys/mounts/other", { type: "kv", config: { typo: 1, options: null, description: "" } }, "config.typo"],
    [
      "transit/hmac/sample",
      { batch_input: [ITEM, { ...ITEM, typo: 1, algorithm: "sha2-512" }] },
      "batch_input.algorithm batch_input.typo",
    ],
    ["kv2/data/other", { data: { a: "b" }, options: { typo: 1 } }, "options.typo"],
    ["pki/roles/other", { policy_identifiers: ['{"oid":"1.2.3","typo":1}'] }, "policy_identifiers.typo"],
    [
      "pki/issuer/default/sign-revocation-list",
      { revoked_certs: [{ ...ENTRY, extensions: [EXTENSION] }] },
      "revoked_certs.extensions.typo",
    ],
  ])("that %s does not know causes a warning", async (path, body, names) => {
    const table = await opened(`${path.split("/")[0]}/`);
    expect(await warningsOf(table, "update", path, body)).toContain(
      `Endpoint ignored these unrecognized parameters: [${names}]`,
    );
  });

  it("is decided like a field of the request", async () => {
    const table = await opened("transit/");
    await table.call("update", "transit/keys/signing", { type: "ed25519" });
    const sign = (signature_context: string) =>
      table.send("update", "transit/sign/signing", { batch_input: [{ ...ITEM, signature_context }] });
    expect(await sign("")).toMatchObject({ status: 200 });
    expect(await sign("YQ==")).toMatchObject({
      status: 400,
      error: expect.stringMatching(/^batch_input\.signature_context is not supported/),
    });
    expect(
      await warningsOf(table, "update", "sys/mounts/other", { type: "kv", config: { plugin_name: "kv" } }),
    ).toEqual(["config.plugin_name has no effect. The field type names the plugin."]);
  });
});
