/** Rollouts of `run` and the agent, and `render`, against a server. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CHILD_ENVIRONMENT, serve } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { DevServer } from "../dev-process.ts";
import { argumentsOf, exampleOf } from "../docs/guide.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { AgentProcess, template } from "./agent-process.ts";
import { AgentWorld, LISTENER } from "./agent-world.ts";

const SOON = { timeout: 90_000, interval: 100 };
const HEALTH_URL = "-health-url=http://127.0.0.1:8080/health";
const home = mkdtempSync(join(tmpdir(), "strongroom-rollout-e2e-"));
const world = new AgentWorld();
let server: DevServer;

beforeAll(async () => {
  server = world.server;
  const policy = ["secret/data/+", "database/static-creds/+"].map(
    (path) => `path "${path}" { capabilities = ["read"] }`,
  );
  await server.ask("POST", "sys/policies/acl/narrow", { policy: policy.join("\n") });
  await server.ask("POST", "auth/token/create", { id: "app-token", policies: ["narrow"], period: "1h" });
  writeFileSync(join(home, "token"), "app-token");
}, 120_000);
afterAll(() => rmSync(home, { recursive: true }));

const put = (name: string, v: string) => server.ask("POST", `secret/data/${name}`, { data: { v } });
const read = (name: string): string => (existsSync(join(home, name)) ? readFileSync(join(home, name), "utf8") : "");
const stateOf = async (name: string): Promise<unknown> => {
  const { groups } = await server.ask<{ groups: { state: string }[] }>("GET", `sys/rollouts?group=${name}`);
  return groups[0]?.state;
};

function start(args: readonly string[], token = "app-token") {
  const env = { ...CHILD_ENVIRONMENT, HOME: home, VAULT_ADDR: server.address, VAULT_TOKEN: token };
  const child = spawn(process.execPath, [STRONGROOM, ...args], { env, cwd: home });
  const output = { out: "", err: "" };
  child.stdout.on("data", (chunk: Buffer) => (output.out += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (output.err += chunk.toString()));
  const ended = once(child, "close").then(([code]) => ({ code, ...output }));
  onTestFinished(async () => {
    child.kill();
    await ended;
  });
  return { output, ended };
}

describe("a rollout", { timeout: 240_000 }, () => {
  it("restarts the programs of run one at a time, and stops at a value that ends one", async () => {
    await put("web", "1");
    const script = `[ $v = bad ] && exit 3; trap 'rm up-$0; echo down >>events; exit' TERM
      sleep 0.3; echo up >>events; echo $v >up-$0; while kill -0 $PPID; do sleep 0.1; done`;
    const { url } = await serve((request, response) => response.writeHead(read(`.${request.url}`) ? 200 : 503).end());
    const names = ["a", "b", "c"];
    writeFileSync(join(home, "is-up"), "test -e up-c", { mode: 0o755 });
    const startInstance = (name: string) => {
      const check = name === "c" ? "-health-command=./is-up" : `-health-url=${url}/up-${name}`;
      const line = exampleOf("clients/rollouts.md", {
        [HEALTH_URL]: `${check} -min-healthy-time=0s`,
        "./server": "sh -c",
      });
      return start([...argumentsOf(line), script, name]);
    };
    const runs = names.map(startInstance);
    const values = () => names.map((name) => read(`up-${name}`).trim()).sort();
    await expect.poll(values, SOON).toEqual(["1", "1", "1"]);
    await put("web", "2");
    await expect.poll(values, SOON).toEqual(["2", "2", "2"]);
    expect(read("events").trim().split("\n").join(" ")).toBe("up up up down up down up down up");
    await expect.poll(() => stateOf("web"), SOON).toBe("idle");

    await put("web", "bad");
    await expect.poll(() => runs.filter(({ output }) => output.err.includes("has stopped")).length, SOON).toBe(2);
    expect(values()).toEqual(["", "2", "2"]);
    const { out } = await start(["rollout", "status", "web"], "root").ended;
    expect(out).toMatch(/web +stopped .*failed .*the program ended with exit code 3/s);
    expect(out).toMatch(/web +secret\/web +3 +2\n/);
    const late = startInstance(names.find((name) => read(`up-${name}`) === "") ?? "");
    await expect.poll(values, SOON).toEqual(["2", "2", "2"]);
    expect(late.output.err).toContain("has stopped: starting with version 2 of secret/data/web");
    const undone = await start(["rollout", "undo", "web"], "root").ended;
    expect(undone.out).toContain("Wrote version 2 of secret/web again, as version 4.");
    const waited = await start(["consumers", "-wait", "-accept-readers", "secret/web"], "root").ended;
    expect([waited.code, waited.out]).toEqual([0, expect.stringContaining("3 of 3 consumers")]);
    await put("web", "3");
    await expect.poll(values, SOON).toEqual(["3", "3", "3"]);
  });

  it("lets an instance wait while its database user still works, and no longer", async () => {
    for (const user of ["shop_a", "shop_b"]) await world.postgres.query(`CREATE USER ${user}`);
    const role = { db_name: "main", username: "shop_a", alternate_username: "shop_b", rotation_period: "24h" };
    await server.ask("POST", "database/static-roles/shop", role);
    const failed = { group: "shop", host: "other", instance: "a", turn: "t", result: "failed" };
    await server.ask("POST", "sys/rollouts/finish", failed, "app-token");
    const password = async () => (await server.ask("GET", "database/static-creds/shop"))["password"];
    const script = 'printf %s "$PGPASSWORD" >shop; while kill -0 $PPID; do sleep 0.1; done';
    const { url } = await serve((_request, response) => response.end());
    const line = exampleOf("clients/rotation.md", { [HEALTH_URL]: `-health-url=${url}`, "./shop": "sh -c" });
    const run = start([...argumentsOf(line), script]);
    const first = await password();
    await expect.poll(() => read("shop"), SOON).toBe(first);
    await server.ask("POST", "database/rotate-role/shop", {});
    await expect.poll(() => run.output.err, SOON).toContain("has stopped");
    expect(read("shop")).toBe(first);
    await server.ask("POST", "database/rotate-role/shop", {});
    await expect.poll(() => read("shop"), SOON).toBe(await password());
    expect((await start(["rollout", "undo", "shop"], "root").ended).err).toContain("no KV version to go back to");
    expect((await start(["rollout", "resume", "shop"], "root").ended).out).toContain("Resumed");
  });

  it("keeps the files of the other agents after a failed reload, and goes on when a new value repairs it", async () => {
    await put("api", "1");
    const value = '{{ with secret "secret/api" }}{{ .Data.data.v }}{{ end }}';
    const login = `vault { address = "${server.address}" }
auto_auth { method "token_file" { config = { token_file_path = "../token" } } }
rollout { group = "api", min_healthy_time = "0s", health_timeout = "2s", health_command = "! grep bad loaded" }\n`;
    const exec = `env_template "V" { contents = ${JSON.stringify(value)} }
exec { command = "printf $V >loaded; while kill -0 $PPID; do sleep 0.1; done" }`;
    const agents = [template("out", value, 'command = "cp out loaded"'), exec].map((target, index) => {
      const folder = join(home, `agent-${index}`);
      mkdirSync(folder);
      const agent = new AgentProcess(folder, `${login}${LISTENER}${target}`);
      onTestFinished(async () => void (await agent.stop()));
      return agent;
    });
    const loaded = () => agents.map((agent) => agent.read("loaded")).sort();
    await expect.poll(loaded, SOON).toEqual(["1", "1"]);
    await put("api", "bad");
    await expect.poll(() => agents.some(({ log }) => log.includes("has stopped")), SOON).toBe(true);
    expect(loaded()).toEqual(["1", "bad"]);
    const waiting = agents.find((agent) => agent.read("loaded") === "1");
    expect(waiting?.read("out")).not.toBe("bad");
    const health = await fetch(`${waiting?.url}/agent/v1/health`);
    expect([health.status, await health.json()]).toMatchObject([200, { templates: [{ state: "waiting" }] }]);
    await put("api", "2");
    await expect.poll(loaded, SOON).toEqual(["2", "2"]);
    await expect.poll(() => stateOf("api"), SOON).toBe("idle");

    writeFileSync(join(home, "agent-0/agent.hcl"), `${login}${LISTENER}${template("more", value)}`);
    agents[0]?.signal("SIGHUP");
    await agents[0]?.logged("changes that need a restart of the agent: changed=template");
  });
});

describe("run", { timeout: 120_000 }, () => {
  const script = (name: string) => ["sh", "-c", `touch ${name}; while test -e ${name}; do sleep 0.1; done`];
  const states = async (name: string) => {
    const { consumers } = await server.ask<{ consumers: { state: string }[] }>("GET", `sys/consumers/secret/${name}`);
    return consumers.map(({ state }) => state);
  };

  it("reports while its program runs, also without -on-change", async () => {
    await put("job", "1");
    const job = start(["run", "secret/job", "--", ...script("job")]);
    await expect.poll(() => states("job"), SOON).toEqual(["current"]);
    await put("job", "2");
    expect(await states("job")).toEqual(["outdated"]);
    rmSync(join(home, "job"));
    expect([(await job.ended).err, await states("job")]).toEqual(["", ["stopped"]]);
  });

  it("warns once of a refusal, however often it tries again", async () => {
    const allow = (capability: string) =>
      server.ask("POST", "sys/policies/acl/brief", {
        policy: `path "secret/data/brief" { capabilities = ["${capability}"] }\npath "secret/x" { capabilities = ["read"] }`,
      });
    await allow("read");
    await server.ask("POST", "auth/token/create", { id: "brief-token", policies: ["brief"] });
    await put("brief", "1");
    const { output } = start(["run", "-on-change=restart", "secret/brief", "--", ...script("brief")], "brief-token");
    await expect.poll(() => states("brief"), SOON).toEqual(["current"]);
    await allow("deny");
    const refusals = async () =>
      (await server.ask<{ requests: unknown[] }>("GET", "sys/audit-search?path=secret/data/brief&errors=true"))
        .requests;
    await expect.poll(async () => (await refusals()).length, { ...SOON, interval: 500 }).toBeGreaterThanOrEqual(4);
    expect(output.err.match(/keeps its values of secret\/brief/g)).toHaveLength(1);
  });
});

describe("render", { timeout: 120_000 }, () => {
  it("prints or writes the whole result, and nothing after a failure", async () => {
    await put("one", "hunter2");
    const text = '{{ (secret "secret/one").Data.data.v }}{{ with optionalSecret "secret/none" }}!{{ end }}';
    writeFileSync(join(home, "good.tpl"), `${text}{{ "k" | writeToFile "side" "" "" "0600" }}`);
    writeFileSync(join(home, "bad.tpl"), `${text}\n{{ secret "secret/none" }}`);
    expect(await start(["render", "-dry-run", "good.tpl"]).ended).toMatchObject({ code: 0, out: "hunter2" });
    expect(read("side")).toBe("");
    expect(await start(["render", "-out=result", "good.tpl"]).ended).toEqual({ code: 0, out: "", err: "" });
    const failed = await start(["render", "-out=result", "bad.tpl"]).ended;
    expect(failed).toMatchObject({ code: 1, out: "", err: expect.stringMatching(/line 2.*no secret exists/) });
    writeFileSync(join(home, "denied.tpl"), '{{ secret "secret/a/b" }}');
    const denied = { code: 2, err: expect.stringMatching(/secret\/a\/b failed.*permission denied/s) };
    expect(await start(["render", "denied.tpl"]).ended).toMatchObject(denied);
    expect([read("result"), read("side"), statSync(join(home, "result")).mode & 0o777]).toEqual([
      "hunter2",
      "k",
      0o600,
    ]);
  });
});
