/** The life of a connection through the engine's API, against a driver's real server. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { EffectMount } from "../../testing/effect-mount.ts";
import { databaseFactory } from "../backend.ts";

interface Login {
  readonly username: string;
  readonly password: string;
}

interface EngineSuite {
  /** The fields of `config/:name`, without the login. */
  readonly connection: () => object;
  readonly creation: readonly string[];
  /** Creates a user without the engine. An administrator may manage users, and is no superuser. */
  readonly addUser: (login: Login, kind: "administrator" | "reader" | "idle") => Promise<unknown>;
  /** Resolves if the user can log in and read. */
  readonly use: (login: Login) => Promise<unknown>;
}

const ROOT = { username: "engine_root", password: "first" };

/** Registers the tests, and returns their mount, which has the connection `main` and the role `app` after them. */
export function engineContract({ connection, creation, addUser, use }: EngineSuite): EffectMount {
  const mount = new EffectMount(databaseFactory);
  const read = async (path: string) => JSON.parse(await ok(`GET ${path}`)) as Login;
  const ok = async (request: string, body?: object): Promise<string> => {
    const { error, text } = await mount.ask(request, body);
    expect(error).toBeUndefined();
    return text;
  };
  const config = () => ({ ...connection(), ...ROOT, allowed_roles: "*" });
  beforeAll(async () => {
    await addUser(ROOT, "administrator");
    await ok("POST config/main", config());
  });
  afterAll(() => mount.close());

  it("leases a user, also right after the connection's password was rotated twice", async () => {
    await ok("POST roles/app", { db_name: "main", creation_statements: creation });
    for (const _rotation of [1, 2]) await ok("POST rotate-root/main");
    expect((await mount.ask("POST config/other", config())).error).toContain("refused the username or password");
    mount.restart();
    const user = await read("creds/app");
    await mount.renew(mount.lease);
    await use(user);
    const { lease } = mount;
    await mount.revoke(lease);
    await expect(use(user)).rejects.toThrow();
    // The leader repeats a revocation if it dies before it has deleted the lease.
    await mount.revoke(lease);
  });

  it("rotates the password of a static role", async () => {
    const first = { username: "nightly", password: "first" };
    await addUser(first, "reader");
    await use(first);
    await ok("POST static-roles/nightly", { db_name: "main", username: "nightly", rotation_period: "1h" });
    await use(await read("static-creds/nightly"));
    await expect(use(first)).rejects.toThrow();
    const own = { db_name: "main", username: ROOT.username, rotation_period: "1h" };
    expect((await mount.ask("POST static-roles/own", own)).error).toContain("use rotate-root/main");
  });

  it("warns that it cannot end the sessions of a static role", async () => {
    const { status, warnings } = await mount.ask("POST rotate-role/nightly", { end_sessions: true });
    expect([status < 300, warnings]).toEqual([true, [expect.stringContaining("no command that ends them")]]);
  });

  it("keeps the previous password of a static role with two users", async () => {
    for (const username of ["blue", "green"]) await addUser({ username, password: "first" }, "reader");
    const role = { db_name: "main", username: "blue", alternate_username: "green", rotation_period: "1h" };
    expect(await mount.ask("POST static-roles/pair", role)).toEqual({ status: 204, text: "", warnings: [] });
    const first = await read("static-creds/pair");
    await ok("POST rotate-role/pair");
    const second = await read("static-creds/pair");
    expect([first.username, second.username]).toEqual(["green", "blue"]);
    for (const login of [first, second]) await use(login);
    await ok("POST rotate-role/pair");
    await expect(use(first)).rejects.toThrow();
    await use(second);
  });

  it("warns if the privileges of the two users differ", async () => {
    await addUser({ username: "left", password: "first" }, "reader");
    await addUser({ username: "right", password: "first" }, "idle");
    const role = { db_name: "main", username: "left", alternate_username: "right", rotation_period: "1h" };
    expect((await mount.ask("POST static-roles/unequal", role)).warnings).toEqual([
      expect.stringContaining('"right" lacks'),
    ]);
  });

  it("refuses a static role for a user that does not exist", async () => {
    const role = { db_name: "main", username: "nobody", rotation_period: "1h" };
    expect((await mount.ask("POST static-roles/nobody", role)).error).toMatch(/does not exist|lacks a permission/);
    expect((await mount.ask("GET static-creds/nobody")).error).toBeDefined();
  });

  return mount;
}
