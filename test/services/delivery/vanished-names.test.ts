/** `run` and the agent as processes, while the secrets of their folder are removed and rewritten. */
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { run as command } from "@strongroom/cli/testing";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { DevServer } from "../dev-process.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { AgentProcess, template } from "./agent-process.ts";

/** The values by their names. Those of the property are the numbers of the steps that have written them. */
type State = Readonly<Record<string, string>>;

const SOON = { timeout: 60_000 };
const SECRETS = ["a", "b", "c"] as const;
const home = mkdtempSync(join(tmpdir(), "strongroom-vanished-"));
let server: DevServer;

beforeAll(async () => {
  server = await DevServer.start(home);
  const policy = 'path "secret/*" { capabilities = ["read", "list"] }';
  await server.ask("POST", "sys/policies/acl/app", { policy });
  await server.ask("POST", "auth/token/create", { id: "app-token", policies: ["app"], period: "1h" });
});
afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true });
});

const put = (name: string, data: object) => server.ask("POST", `secret/data/${name}`, { data });
const program = (log: string): string =>
  `line=$(env | grep ^V_) && echo $line >> ${join(home, log)}; while kill -0 $PPID; do sleep 0.3; done`;

/** Returns each state that a program has got, in their order. */
function statesIn(log: string): State[] {
  const lines = existsSync(join(home, log)) ? readFileSync(join(home, log), "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line) => Object.fromEntries(line.match(/\S+/g)?.map((pair) => pair.split("=")) ?? []));
}

function has(log: string, state: State): Promise<void> {
  return expect.poll(() => statesIn(log).at(-1), SOON).toEqual(state);
}

function startRun(log: string, ...args: string[]): { err: string } {
  const env = { ...CHILD_ENVIRONMENT, HOME: home, VAULT_ADDR: server.address, VAULT_TOKEN: "app-token" };
  const child = spawn(process.execPath, [STRONGROOM, "run", ...args, "--", "sh", "-c", program(log)], { env });
  const output = { err: "" };
  child.stderr.on("data", (chunk: Buffer) => (output.err += chunk.toString()));
  onTestFinished(() => void child.kill("SIGKILL"));
  return output;
}

function startAgent(log: string, blocks: string, exec = ""): AgentProcess {
  const folder = join(home, `${log}-agent`);
  const config = `vault { address = "${server.address}" }
    auto_auth {
      method "token_file" { config = { token_file_path = "token" } }
    }
    exec {
      command = ${JSON.stringify(["sh", "-c", program(log)])}
      ${exec}
    }
    ${blocks}`;
  mkdirSync(folder);
  writeFileSync(join(folder, "token"), "app-token");
  const agent = new AgentProcess(folder, config);
  onTestFinished(async () => void (await agent.stop()));
  return agent;
}

async function wait(path: string): Promise<string> {
  const environment = { VAULT_ADDR: server.address, VAULT_TOKEN: "root" };
  const { code, out } = await command(["consumers", "-wait", "-timeout=1ms", path], { environment });
  return `${out}exit ${code}`;
}

describe("a name that vanishes", { timeout: 180_000 }, () => {
  it("keeps the value of its own environment, and is reported until it returns", async () => {
    await put("common/db", { V_URL: "common" });
    await put("prod/db", { V_URL: "prod" });
    await put("prod/jwt", { V_JWT: "1" });
    const folders = ["-on-change=restart", "-override", "secret/common/", "secret/prod/"];
    const keeping = startRun("keeping", ...folders);
    await has("keeping", { V_URL: "prod", V_JWT: "1" });
    await server.ask("DELETE", "secret/data/prod/db");
    await put("prod/jwt", { V_JWT: "2" });
    await has("keeping", { V_URL: "prod", V_JWT: "2" });
    expect(keeping.err.match(/V_URL is gone from secret\/prod\/db\. The command keeps/g)).toHaveLength(1);
    await expect
      .poll(() => wait("secret/prod/"), SOON)
      .toMatch(/prod\/db .* 1 +outdated, keeps a removed value.*Put the removed values back.*exit 3/s);
    startRun("applying", "-apply-removals", ...folders);
    await has("applying", { V_URL: "common", V_JWT: "2" });
    await put("prod/db", { V_URL: "again" });
    await has("applying", { V_URL: "again", V_JWT: "2" });
    await expect.poll(() => wait("secret/prod/"), SOON).toMatch(/No known consumer is behind.*exit 0/s);
    await put("prod/jwt", { V_OTHER: "3" });
    await has("applying", { V_URL: "again", V_OTHER: "3" });
    await has("keeping", { V_URL: "again", V_JWT: "2", V_OTHER: "3" });
  });

  it("stops no other env_template", async () => {
    await put("pair/one", { value: "1" });
    await put("pair/two", { value: "1" });
    const variable = (name: string, secret: string): string =>
      `env_template "${name}" { contents = "{{ (secret \\"secret/pair/${secret}\\").Data.data.value }}" }\n`;
    const agent = startAgent("pair", variable("V_ONE", "one") + variable("V_TWO", "two"));
    await has("pair", { V_ONE: "1", V_TWO: "1" });
    await put("pair/one", { renamed: "2" });
    await put("pair/two", { value: "2" });
    await has("pair", { V_ONE: "1", V_TWO: "2" });
    expect(agent.log).toMatch(/the template failed.*V_ONE.*the map has no key/);
    await expect.poll(() => wait("secret/pair/"), SOON).toMatch(/pair\/one .* 1 +outdated.*exit 3/s);
    await put("pair/one", { value: "3" });
    await has("pair", { V_ONE: "3", V_TWO: "2" });
  });
});

it("shows which secret of its folder a program lacks", { timeout: 180_000 }, async () => {
  await put("grows/one", { V_ONE: "1" });
  startRun("once", "secret/grows/");
  await expect.poll(() => wait("secret/grows/"), SOON).toMatch(/exit 0$/);
  await put("grows/two", { V_TWO: "2" });
  for (const path of ["secret/grows/", "secret/grows/two"])
    expect(await wait(path)).toMatch(/- +outdated, lacks this secret.*has yet to get a secret of the folder.*exit 3/s);
});

describe("a folder whose secrets are deleted, expire, are emptied and rewritten at random", () => {
  const secret = fc.constantFrom(...SECRETS);
  const keys = fc.subarray(["X", "Y"]);
  const action = fc.oneof(
    { arbitrary: fc.record({ kind: fc.constant("rewrite"), secret, keys }), weight: 4 },
    { arbitrary: fc.record({ kind: fc.constant("rewrite all") }), weight: 5 },
    { arbitrary: fc.record({ kind: fc.constantFrom("delete", "purge", "empty"), secret }), weight: 5 },
    { arbitrary: fc.record({ kind: fc.constant("expire"), secret }), weight: 1 },
  );
  const steps = fc.array(fc.tuple(action, fc.constantFrom(0, 0, 5, 40, 400)), { minLength: 70, maxLength: 70 });
  type Action = typeof action extends fc.Arbitrary<infer Value> ? Value : never;

  /** Makes the changes, and records each state that the folder has had. */
  class Folder {
    readonly history: State[] = [];
    readonly #secrets = new Map<string, State>();

    async apply(step: Action): Promise<void> {
      if (step.kind === "rewrite all") return this.write(SECRETS, ["X", "Y"]);
      if (step.kind === "rewrite") return this.write([step.secret], step.keys);
      if (step.kind === "empty") return this.write([step.secret], []);
      const name = `random/${step.secret}`;
      if (step.kind === "expire") {
        await server.ask("POST", `secret/metadata/${name}`, { delete_version_after: "1s" });
        await this.write([step.secret], ["X", "Y"]);
        await expect.poll(() => server.ask("GET", `secret/data/${name}`).catch(String), SOON).toContain(": 404");
        await server.ask("POST", `secret/metadata/${name}`, { delete_version_after: "0s" });
      } else await server.ask("DELETE", `secret/${step.kind === "purge" ? "metadata" : "data"}/${name}`);
      this.#secrets.delete(step.secret);
      this.#record();
    }

    async write(names: readonly string[], written: readonly string[]): Promise<void> {
      const writes = names.map((name) => {
        const data = Object.fromEntries(written.map((key) => [`V_${name}${key}`, String(this.history.length)]));
        this.#secrets.set(name, data);
        return [`secret/data/random/${name}`, { data }];
      });
      await server.ask("POST", "sys/batch-write", { writes: Object.fromEntries(writes) });
      this.#record();
    }

    #record(): void {
      this.history.push(Object.fromEntries([...this.#secrets.values()].flatMap(Object.entries)));
    }
  }

  /** True if `got` is the state at `at`, plus names with a value that they had before, and no older one than in `before`. */
  function fits(history: readonly State[], at: number, got: State, before: State): boolean {
    const real = history[at] ?? {};
    const isKept = (name: string): boolean =>
      history.slice(0, at).some((earlier) => earlier[name] === got[name]) &&
      Number(got[name]) >= Number(before[name] ?? 0);
    return Object.keys({ ...real, ...got, ...before }).every((name) =>
      name in real ? got[name] === real[name] : name in got && isKept(name),
    );
  }

  it("gives each program only states that it has had, plus the names that were kept", {
    timeout: 180_000,
  }, async () => {
    const folder = new Folder();
    await folder.write(SECRETS, ["X", "Y"]);
    await put("fallback/all", { V_aX: "common", V_bY: "common" });
    const each = "{{ range $key, $value := .Data.data }}{{ $key }}={{ $value }} {{ end }}";
    const contents = `{{ range secrets "secret/random/" }}{{ with secret (print "secret/random/" .) }}${each}{{ end }}{{ end }}\n`;
    const file = template("all", contents, `command = "cat all >> ${join(home, "file")}"`);
    startRun("run", "-on-change=restart", "-override", "secret/fallback/", "secret/random/");
    startAgent("exec", file, 'env_folders = ["secret/random/"]');
    const logs = ["run", "exec", "file"];
    const settle = () => Promise.all(logs.map((log) => has(log, folder.history.at(-1) ?? {})));
    await settle();
    for (const [step, pauseMs] of fc.sample(steps, 1).flat()) {
      await folder.apply(step);
      await pause(pauseMs);
    }
    await folder.write(SECRETS, ["X", "Y"]);
    await settle();
    for (const log of logs) {
      const states = statesIn(log);
      let at = 0;
      for (const [i, got] of states.entries()) {
        const from = at;
        at = folder.history.findIndex((_, j) => j >= from && fits(folder.history, j, got, states[i - 1] ?? {}));
        expect(at, `${log} has got ${JSON.stringify([states[i - 1], got])} after step ${from}`).not.toBe(-1);
      }
    }
  });
});
