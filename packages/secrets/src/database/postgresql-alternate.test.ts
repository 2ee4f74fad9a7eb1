import { SERVICE_PASSWORD } from "@strongroom/network/testing";
import { afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { databaseFactory } from "./backend.ts";
import { Postgres } from "./testing/postgres.ts";

const postgres = new Postgres();
let mount: EffectMount;

interface Login {
  readonly username: string;
  readonly password: string;
}

const HOUR_MS = 3_600_000;
const LONG_NAME = "a".repeat(63);
const CONNECTION = { plugin_name: "postgresql-database-plugin", allowed_roles: "*", password: SERVICE_PASSWORD };
const role = (fields: object, name = "app") =>
  mount.ask(`POST static-roles/${name}`, { db_name: "main", rotation_period: "1h", ...fields });
const pair = (fields: object = {}) => role({ username: "blue", alternate_username: "green", ...fields });
const read = async () => (await mount.data("GET static-creds/app")) as Login;
const works = ({ username: user, password }: Login) =>
  postgres.query("SELECT 1", { user, password }).then(
    () => true,
    () => false,
  );
const refusal = (text: string) => ({ status: 400, error: expect.stringContaining(text) });

beforeAll(async () => {
  for (const name of ["blue", "green", "red", LONG_NAME]) await postgres.query(`CREATE ROLE ${name} LOGIN`);
});

beforeEach(async () => {
  mount = new EffectMount(databaseFactory);
  await mount.ask("POST config/main", { ...CONNECTION, connection_url: postgres.url, username: "postgres" });
});

afterEach(() => mount.close());

describe("a static role with two users", () => {
  it("hands them out in turn, and each credential lasts for two periods", async () => {
    await postgres.query("ALTER ROLE blue PASSWORD 'from-before'");
    await pair();
    const logins = [{ username: "blue", password: "from-before" }, await read()];
    for (const username of ["blue", "green", "blue"]) {
      mount.nowMs += HOUR_MS;
      await mount.tick();
      logins.push(await read());
      expect(await mount.data("GET static-roles/app")).toMatchObject({ username: "blue", active_username: username });
      expect(logins.at(-1)).toMatchObject({ username, ttl: 3600 });
      expect(await Promise.all(logins.slice(-3).map(works))).toEqual([false, true, true]);
    }
  });

  it("keeps its credential if the idle user is missing, and goes on with another one", async () => {
    await role({ username: "blue" });
    const held = await read();
    await role({ alternate_username: "missing" });
    expect((await mount.ask("POST rotate-role/app")).error).toContain("missing");
    expect([await read(), await works(held)]).toEqual([held, true]);
    await role({ alternate_username: "red" });
    await mount.ask("POST rotate-role/app");
    expect([(await read()).username, await works(await read()), await works(held)]).toEqual(["red", true, true]);
  });

  it("gives up only an idle user", async () => {
    await pair();
    for (const name of ["", "red"])
      expect(await role({ alternate_username: name })).toMatchObject(refusal("handed out"));
    await mount.ask("POST rotate-role/app");
    expect(await role({ alternate_username: "" })).toMatchObject({ status: 204 });
    expect([(await read()).username, await works(await read())]).toEqual(["blue", true]);
  });

  it("gets no second user while the password of the first is uncertain", async () => {
    await role({ username: "blue" });
    let commits = 0;
    mount.beforeCommit = () => expect(++commits).toBe(1);
    await mount.ask("POST rotate-role/app").catch(() => undefined);
    mount.beforeCommit = () => undefined;
    expect((await role({ alternate_username: "green" })).error).toContain("being rotated");
  });

  it("owns both passwords", async () => {
    await pair();
    expect(await role({ username: "green" }, "other")).toMatchObject(refusal("one owner"));
    await role({ username: "red" }, "other");
    for (const name of ["blue", "green"]) {
      expect(await role({ alternate_username: name }, "other")).toMatchObject(refusal("one owner"));
    }
    expect(await role({ alternate_username: "postgres" }, "other")).toMatchObject(refusal("rotate-root/main"));
    const second = { ...CONNECTION, connection_url: postgres.url, username: "green", verify_connection: false };
    expect(await mount.ask("POST config/second", second)).toMatchObject(refusal("logs in as"));
    await mount.ask("DELETE static-roles/app");
    expect(await role({ alternate_username: "green" }, "other")).toMatchObject({ status: 204 });
  });

  it("is refused if a rotation could change the user that is handed out", async () => {
    expect(await pair({ alternate_username: "blue" })).toMatchObject(refusal("must differ"));
    expect(await pair({ username: LONG_NAME, alternate_username: `${LONG_NAME}b` })).toMatchObject(refusal("twice"));
    const rotation_statements = ["ALTER ROLE blue PASSWORD '{{password}}'"];
    expect(await pair({ rotation_statements })).toMatchObject(refusal("{{username}}"));
  });
});
