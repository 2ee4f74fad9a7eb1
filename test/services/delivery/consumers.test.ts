/** `strongroom consumers` with real consumers: agents of one host. */

import { existsSync, writeFileSync } from "node:fs";
import { run } from "@strongroom/cli/testing";
import { describe, expect, it } from "vitest";
import { argumentsOf, shapeOf, stepOf } from "../docs/guide.ts";
import { template } from "./agent-process.ts";
import { AgentWorld } from "./agent-world.ts";

const world = new AgentWorld();
const SOON = { timeout: 45_000, interval: 250 };

const consumers = (...args: readonly string[]) =>
  run(["consumers", ...args], { environment: { VAULT_ADDR: world.server.address, VAULT_TOKEN: "root" } });

async function states(path: string): Promise<string[]> {
  const listing = await world.server.ask<{ consumers: Record<string, string>[] }>("GET", `sys/consumers/${path}`);
  return listing.consumers.map(({ host, state }) => `${host} ${state}`).sort();
}

/** Lets a cron job read a secret that has a current and an outdated consumer. */
async function expectOutputOfGuide(name: string): Promise<void> {
  const { server } = world;
  const role = { role_id: "cron", token_policies: "app", bind_secret_id: false, token_bound_cidrs: "127.0.0.1" };
  await server.ask("POST", "auth/approle/role/cron", role);
  const login = ["write", "-field=token", "auth/approle/login", "role_id=cron"];
  const { out: token } = await run(login, { environment: { VAULT_ADDR: server.address } });
  await server.ask("GET", `secret/data/${name}`, undefined, token.trim());
  const { command, output } = stepOf("clients/consumers.md", {
    "secret/app": `secret/${name}`,
    "role/web": `role/${name}`,
  });
  const { out } = await consumers(...argumentsOf(command).slice(1));
  expect(shapeOf(out.replaceAll(/^(?:quick|slow)/gm, "web-1"))).toEqual(shapeOf(output));
}

describe("strongroom consumers", { concurrent: true, timeout: 120_000 }, () => {
  it("waits until the command of each agent has run, and names a reader that does not report", async (context) => {
    const scene = await world.scene(context);
    const path = `secret/${scene.name}`;
    const start = (host: string, command: string) =>
      scene.start(scene.login() + template(host, scene.value, `command = "${command}"`), {
        environment: { STRONGROOM_CONSUMER_HOST: host },
      });
    await start("quick", "true").ready();
    const slow = await start("slow", "grep -q first slow || test -e repaired").ready();
    await context.expect.poll(() => states(path), SOON).toEqual(["quick current", "slow current"]);
    await scene.put("second");
    await context.expect.poll(() => states(path), SOON).toEqual(["quick current", "slow outdated"]);
    const late = await consumers("-wait", "-timeout=1s", `secret/data/${scene.name}`);
    expect(late).toMatchObject({
      code: 3,
      out: expect.stringContaining("1 of 2 consumers have the current version (2)."),
    });
    expect(late.out).toMatch(/slow\/agent-\S+ +auth\/approle\/role\/\w+ +1 +outdated/);
    expect(late.out).toContain("No other client has read it");
    await expectOutputOfGuide(scene.name);
    await world.server.ask("GET", `secret/data/${scene.name}`);
    const waiting = consumers("-wait", path);
    writeFileSync(scene.path("repaired"), "");
    expect(await waiting).toMatchObject({
      code: 0,
      out: expect.stringMatching(/do not report.* root .*No known consumer is behind/s),
    });
    // The files outlast the agent, so its report does too.
    await slow.stop();
    await scene.put("third");
    await context.expect.poll(() => states(path), SOON).toEqual(["quick current", "slow outdated"]);
    expect(existsSync(scene.path("slow"))).toBe(true);
    expect((await consumers("-forget=slow", path)).code).toBe(0);
    const policy = `path "sys/consumers/${path}" { capabilities = ["read"] }`;
    await world.server.ask("POST", `sys/policies/acl/${scene.name}-deploy`, { policy });
    await world.server.ask("POST", "auth/token/create", { id: "deploy", policies: [`${scene.name}-deploy`] });
    const environment = { VAULT_ADDR: world.server.address, VAULT_TOKEN: "deploy" };
    const narrow = await run(["consumers", "-wait", "-timeout=1s", path], { environment });
    expect(narrow).toMatchObject({ code: 3, out: expect.stringContaining("2 readers have last read an old version") });
    expect(narrow.out).not.toContain("cron");
    expect((await run(["consumers", "-wait", "-accept-readers", path], { environment })).code).toBe(0);
  });

  it("follows a static role, and tells equal processes of one host apart over a restart", async (context) => {
    const scene = await world.scene(context);
    const { name } = scene;
    for (const user of ["a", "b"]) await world.postgres.query(`CREATE ROLE ${name}_${user} LOGIN`);
    const users = { username: `${name}_a`, alternate_username: `${name}_b` };
    await world.server.ask("POST", `database/static-roles/${name}s`, {
      db_name: "main",
      rotation_period: "1h",
      ...users,
    });
    await world.server.ask("POST", `sys/policies/acl/${name}`, {
      policy: 'path "database/*" { capabilities = ["read"] }',
    });
    await world.server.ask("POST", `auth/approle/role/${name}`, { token_policies: name });
    const contents = `{{ with secret "database/static-creds/${name}s" }}{{ .Data.password }}{{ end }}`;
    const environment = { STRONGROOM_CONSUMER_HOST: "vm" };
    const start = () => scene.start(scene.login() + template("password", contents), { environment }).ready();
    const [first] = [await start(), await start()];
    await context.expect.poll(() => states("database"), SOON).toEqual(["vm current", "vm current"]);
    await first.stop("SIGKILL");
    await world.server.ask("POST", `database/rotate-role/${name}s`, {});
    await context.expect.poll(() => states("database"), SOON).toEqual(["vm current", "vm outdated"]);
    await start();
    const { code, out } = await consumers("-wait", `database/static-creds/${name}s`);
    expect([code, out]).toEqual([
      0,
      expect.stringContaining(`2 of 2 consumers have the current version (${name}_a 20`),
    ]);
  });

  it("vouches for nothing that no consumer reports", async () => {
    expect(await consumers("-wait", "secret/absent")).toMatchObject({
      code: 3,
      out: expect.stringContaining("No consumer"),
    });
    expect(await consumers("nowhere/x")).toMatchObject({ code: 2, err: expect.stringContaining("no mount") });
  });
});
