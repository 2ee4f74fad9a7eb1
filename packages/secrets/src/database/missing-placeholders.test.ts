import { describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { databaseFactory } from "./backend.ts";

/** No request of these tests reaches the database. */
async function open(plugin: string, settings: object) {
  const mount = new EffectMount(databaseFactory);
  const login = { username: "ada", password: "s3cret", allowed_roles: "*", verify_connection: false };
  const { error } = await mount.ask("POST config/db", {
    plugin_name: `${plugin}-database-plugin`,
    ...login,
    ...settings,
  });
  expect(error).toBeUndefined();
  const warningsOf = async (path: string, body: object): Promise<readonly string[]> => {
    const answer = await mount.ask(`POST ${path}`, { db_name: "db", ...body });
    expect(answer.error).toBeUndefined();
    return answer.warnings.map((text) => text.slice(0, text.indexOf(":")));
  };
  return { mount, warningsOf };
}

const POSTGRES = { connection_url: "postgresql://{{username}}:{{password}}@127.0.0.1:1/shop" };

describe("a role that its connection does not allow", () => {
  it("is stored with a warning that names the setting", async () => {
    const { mount } = await open("postgresql", { ...POSTGRES, allowed_roles: "first" });
    const save = async (name: string) => (await mount.ask(`POST roles/${name}`, { db_name: "db" })).warnings;
    expect(await save("first")).toEqual([]);
    expect(await save("second")).toEqual([expect.stringContaining("add it to allowed_roles of its connection")]);
  });
});

describe("statements without a placeholder", () => {
  it.each([
    ["CREATE USER shop PASSWORD 'fixed'", "password", ["name", "password"]],
    ["CREATE USER {{name}} PASSWORD '{{pass}}'", "password", ["password"]],
    ["CREATE USER {{name}}", "rsa_private_key", ["public_key"]],
    [btoa("CREATE USER {{ username }} PASSWORD '{{password}}'"), "password", []],
    ["", "password", []],
  ])("cause warnings for the role %j", async (creation_statements, credential_type, missing) => {
    const { warningsOf } = await open("postgresql", POSTGRES);
    expect(await warningsOf("roles/app", { creation_statements, credential_type })).toEqual(
      missing.map((name) => `creation_statements have no {{${name}}}`),
    );
  });

  it("cause a warning for a static role, and stop the rotation of the connection's own password", async () => {
    const fixed = "ALTER USER ada PASSWORD 'fixed'";
    const { mount, warningsOf } = await open("postgresql", { ...POSTGRES, root_rotation_statements: fixed });
    const role = { username: "shop", rotation_period: "1h", skip_import_rotation: true, rotation_statements: fixed };
    expect(await warningsOf("static-roles/app", role)).toEqual(["rotation_statements have no {{password}}"]);
    expect(
      await warningsOf("static-roles/app", { rotation_statements: "ALTER USER shop PASSWORD '{{password}}'" }),
    ).toEqual([]);
    expect((await mount.ask("POST rotate-root/db")).error).toContain("root_rotation_statements have no {{password}}");
  });

  it("are normal for Redis", async () => {
    const { warningsOf } = await open("redis", { host: "127.0.0.1", port: 1 });
    expect(await warningsOf("roles/app", { creation_statements: '["+@read"]' })).toEqual([]);
  });
});

it("warns of a connection's URL only if it has a password in place of the placeholder", async () => {
  const { mount } = await open("postgresql", POSTGRES);
  const warningsOf = async (connection_url: string) =>
    (
      await mount.ask("POST config/db", { connection_url, password: "s3cret", verify_connection: false })
    ).warnings.join();
  expect(await warningsOf(POSTGRES.connection_url)).toBe("");
  expect(await warningsOf("postgresql://ada:s3cret@127.0.0.1:1/shop")).toContain("contains a password");
});
