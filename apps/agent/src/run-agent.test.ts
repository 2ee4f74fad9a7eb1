/** The agent as this process runs it, in front of a node in memory. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startTestServer } from "@strongroom/api/testing";
import { approleFactory } from "@strongroom/auth";
import { temporaryDirectory } from "@strongroom/network/testing";
import { until } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { bodyOf, wrapOf } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { configSources, runAgent } from "./run-agent.ts";

const ROLE = "auth/approle/role/app";
const SIGNALS = ["SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR2"] as const;
let server: Awaited<ReturnType<typeof startTestServer>>;

beforeAll(async () => {
  server = await startTestServer(kvFactory, { backends: [approleFactory] });
  await server.node.call("update", "sys/auth/approle", { body: { type: "approle" } });
  await server.node.call("update", ROLE, { body: { role_id: "app" } });
});
afterAll(() => server.close());

const newSecretId = async () =>
  (bodyOf(await server.node.call("update", `${ROLE}/secret-id`, { body: {} })) as { secret_id: string }).secret_id;
const statusOf = async (token: string) => (await server.request("GET", "/v1/auth/token/lookup-self", { token })).status;

function hostWith(secretId: string) {
  const folder = temporaryDirectory();
  const path = (name: string) => join(folder, name);
  const read = (name: string) => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : "");
  writeFileSync(path("role-id"), "app");
  writeFileSync(path("secret-id"), secretId);
  const configure = (top: string, { method = "", login = "", auth = "" } = {}) => {
    const source = `vault { address = "http://127.0.0.1:${server.port}" }
      auto_auth {
        method "approle" {
          config = { role_id_file_path = "@/role-id", secret_id_file_path = "@/secret-id"\n ${login} }
          exit_on_err = true\n ${method}
        }
        sink "file" { config = { path = "@/token" } }\n ${auth}
      }\n ${top}`;
    writeFileSync(path("agent.hcl"), source.replaceAll("@", folder));
  };
  const run = () => {
    const log: string[] = [];
    const others = new Set<unknown>(SIGNALS.flatMap((name) => process.listeners(name)));
    const options = { overrides: {}, environment: {}, configPaths: [path("agent.hcl")] };
    const exited = runAgent({ ...options, program: "agent", writeLog: (line) => log.push(line) });
    /** A real signal would also reach the listeners of the test runner. Returns false if the agent has none. */
    const signal = (name: (typeof SIGNALS)[number]): boolean => {
      const listener = process.listeners(name).find((one) => !others.has(one)) as (() => void) | undefined;
      listener?.();
      return listener !== undefined;
    };
    onTestFinished(async () => {
      signal("SIGTERM");
      await exited;
    });
    return { log, exited, signal };
  };
  return { path, read, configure, run };
}

describe("runAgent", () => {
  it("follows its signals, and leaves neither markers nor listeners nor, if asked, a valid token", async () => {
    const { path, read, configure, run } = hostWith(await newSecretId());
    const top = `pid_file = "@/pid"\n ready_file = "@/ready"\n log_file = "@/"\n disable_keep_alives = ["proxying"]
      template { source = "@/source", destination = "@/out" }\n`;
    const parts = { auth: "revoke_on_shutdown = true" };
    writeFileSync(path("source"), "first");
    configure(`${top}log_level = "warn"`, parts);
    const { log, exited, signal } = run();
    await until(() => read("ready") !== "");
    expect([read("pid"), read("out"), await statusOf(read("token"))]).toEqual([`${process.pid}\n`, "first", 200]);
    expect(log).toEqual([expect.stringContaining("disable_keep_alives")]);

    rmSync(path("agent.log"));
    writeFileSync(path("source"), "second");
    for (const changed of [top, `${top}cache {}`, "{"]) {
      configure(changed, parts);
      signal("SIGHUP");
    }
    signal("SIGUSR2");
    const lines = [
      /INFO.* reloaded\n/,
      /WARN.* need a restart of the agent: changed=cache/,
      /ERROR.* was not reloaded/,
      /replacing all/,
    ];
    expect(log.slice(1)).toEqual(lines.map((line) => expect.stringMatching(line)));
    await until(() => read("out") === "second");
    signal("SIGINT");
    expect([await exited, read("pid"), read("ready"), await statusOf(read("token"))]).toEqual([0, "", "", 403]);
    expect([read("agent.log"), SIGNALS.filter(signal)]).toEqual([log.slice(1).join(""), []]);
  });

  it("goes on with the token in its sink once the secret ID is used up, and fails without either", async () => {
    const { path, read, configure, run } = hostWith(await newSecretId());
    configure("exit_after_auth = true");
    expect([await run().exited, read("secret-id")]).toEqual([0, ""]);
    const token = read("token");
    expect([await run().exited, read("token"), await statusOf(token)]).toEqual([0, token, 200]);
    rmSync(path("token"));
    const { exited, log } = run();
    expect([await exited, log.at(-1)]).toEqual([1, expect.stringMatching(/ERROR.* the login failed: .*secret-id/)]);
  });

  it("exits at a mistake in a template with exit_on_retry_failure", async () => {
    const { configure, run } = hostWith(await newSecretId());
    configure(`template_config { exit_on_retry_failure = true }
      template { contents = "{{ len 1 }}", destination = "@/out" }`);
    const { exited, log } = run();
    expect([await exited, log.at(-1)]).toEqual([1, expect.stringMatching(/the template for .*out failed/)]);
  });

  it.each([
    [`${ROLE}/secret-id`, 0],
    ["auth/approle/role/other/secret-id", 1],
  ])("with a wrapped login and a secret ID that must be wrapped at %s exits with %i", async (origin, code) => {
    const wrapped = wrapOf(await server.node.call("update", `${ROLE}/secret-id`, { body: {}, wrapTtlSeconds: 60 }));
    const { read, configure, run } = hostWith(wrapped.token);
    configure("exit_after_auth = true", {
      method: 'wrap_ttl = "90s"',
      login: `secret_id_response_wrapping_path = "${origin}"`,
    });
    const { exited, log } = run();
    expect([await exited, log.join("").includes("was not created at")]).toEqual([code, code === 1]);
    expect(JSON.parse(read("token") || "{}")).toEqual(
      code === 0 ? expect.objectContaining({ ttl: 90, creation_path: "auth/approle/login" }) : {},
    );
  });
});

it("configSources takes a variable as text or in base64, and ours before that of Vault's injector", () => {
  const sourcesOf = (environment: Record<string, string>) => configSources({ configPaths: [], environment });
  expect(sourcesOf({ VAULT_CONFIG: btoa("a {}"), STRONGROOM_AGENT_CONFIG: "" })).toEqual([
    { name: "VAULT_CONFIG", source: "a {}" },
  ]);
  expect(sourcesOf({ VAULT_CONFIG: "a {}", STRONGROOM_AGENT_CONFIG: "b {}" })).toMatchObject([{ source: "b {}" }]);
  expect(() => sourcesOf({})).toThrow("Give a configuration with -config=FILE");
});
