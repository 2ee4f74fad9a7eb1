/** The guide's examples for Django and Spring Boot, with the real frameworks. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, SERVICE_START_MS, startProgram } from "@strongroom/network/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { run } from "../../long/install/command.ts";
import { DevServer } from "../dev-process.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { PYTHON_LIBRARY, python, ROOT } from "./libraries/toolchains.ts";

const PAGE = "clients/frameworks.md";
const SOON = { timeout: 60_000, interval: 250 };
const SITE = `
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import JsonResponse
from django.urls import path

def who(request):
    with connection.cursor() as cursor:
        cursor.execute("SELECT current_user::text, pg_backend_pid()")
        return JsonResponse(cursor.fetchone(), safe=False)

urlpatterns = [path("", who)]
application = get_wsgi_application()
`;

const postgres = new Postgres();
const folder = mkdtempSync(join(tmpdir(), "strongroom-frameworks-"));
let server: DevServer;

const installed = async (script: string) => (await run(join(ROOT, "test/programs", script), [])).trim();
const operate = (script: string) =>
  runScript(script, { folder, environment: { VAULT_ADDR: server.address, VAULT_TOKEN: "root" } });
const listing = () => server.ask("GET", "sys/consumers/secret/shop?since=1h");

beforeAll(async () => {
  server = await DevServer.start(folder);
  await server.ask("POST", "sys/auth/approle", { type: "approle" });
  await operate(exampleOf(PAGE));
  // The development server has stored its root token there.
  rmSync(join(folder, ".vault-token"), { force: true });
}, SERVICE_START_MS);
afterAll(async () => {
  await server.close();
  rmSync(folder, { recursive: true });
});

describe("the guide's application", { timeout: SERVICE_START_MS }, () => {
  it("in Django keeps its connection until its user is replaced, and leaves no user or report behind", async () => {
    await postgres.query("CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'first'");
    await postgres.query("CREATE DATABASE shop");
    await server.ask("POST", "sys/mounts/database", { type: "database" });
    const login = { connection_url: postgres.url, username: "admin", password: "first", allowed_roles: "shop" };
    await server.ask("POST", "database/config/main", { plugin_name: "postgresql-database-plugin", ...login });
    await server.ask("POST", "database/roles/shop", {
      db_name: "main",
      creation_statements: `CREATE USER "{{name}}" PASSWORD '{{password}}'`,
    });
    const places = { "db.internal": "127.0.0.1", " 5432": ` ${postgres.port}`, "login/": `${folder}/login/` };
    mkdirSync(join(folder, "rotating_db"));
    writeFileSync(join(folder, "settings.py"), `${exampleOf(PAGE, places, 1)}ROOT_URLCONF = "web"\n`);
    writeFileSync(join(folder, "rotating_db/base.py"), exampleOf(PAGE, {}, 2));
    writeFileSync(join(folder, "web.py"), SITE);
    const port = await freePort();
    const who = async () => (await (await fetch(`http://127.0.0.1:${port}/`)).json()) as [user: string, pid: number];
    const PYTHONPATH = [join(PYTHON_LIBRARY, "src"), await installed("django.sh"), folder].join(":");
    const env = { HOME: folder, PYTHONPATH, VAULT_ADDR: server.address, DJANGO_SETTINGS_MODULE: "settings" };
    const stop = await startProgram(
      [await python(), "-m", "gunicorn", "--preload", `--bind=127.0.0.1:${port}`, "web"],
      who,
      env,
    );
    onTestFinished(stop);

    const first = await who();
    expect(await who()).toEqual(first);
    await expect.poll(listing, SOON).toMatchObject({ counts: { current: 1 }, verdict: { answer: "yes" } });
    await server.ask("POST", "sys/leases/revoke-prefix/database/creds/shop", {});
    await expect.poll(async () => (await who())[0], SOON).not.toBe(first[0]);
    const [second] = await who();
    expect(await postgres.users()).toContain(second);
    await stop();
    await expect.poll(() => postgres.users(), SOON).not.toContain(second);
    expect(await listing()).toMatchObject({ counts: { current: 0, stopped: 1 } });
  });

  it("in Spring Boot has the new value after a restart, and the rotation ends in yes", async () => {
    const environment = { CLASSPATH: `classes:${await installed("spring-jars.sh")}/*`, VAULT_ADDR: server.address };
    const files = { "application.yml": exampleOf(PAGE, {}, 3), "Shop.java": exampleOf(PAGE, {}, 4) };
    const shell = (script: string) => runScript(script, { folder, files, environment });
    await shell("javac -J-XX:TieredStopAtLevel=1 -proc:none -d classes Shop.java");
    const start = () =>
      shell("SECRET_ID=$(cat login/secret-id) java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC shop.Shop");
    expect(await start()).toContain("Sending mail as shop-1");
    await server.ask("POST", "secret/data/shop", { data: { "mail.user": "shop-2" } });
    expect(await start()).toContain("Sending mail as shop-2");
    expect(await listing()).toMatchObject({ readers: { old: 1, current: 1 }, verdict: { answer: "no" } });
    expect(await operate(exampleOf(PAGE, {}, 5))).toMatch(/^Forgot 1 reader .*\nNo known consumer is behind/s);
  });
});
