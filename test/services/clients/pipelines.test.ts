/** Runs the examples of docs/guides/clients/pipelines.md. A key of this test signs the tokens of the CI platforms. */
import { execFile } from "node:child_process";
import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { CHILD_ENVIRONMENT, SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { DevServer } from "../dev-process.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const root = resolve(import.meta.dirname, "../../..");
const execute = promisify(execFile);
const folder = mkdtempSync(join(tmpdir(), "strongroom-pipelines-"));
const sections = readFileSync(join(root, "docs/guides/clients/pipelines.md"), "utf8").split(/^##? /m);
const keys = generateKeyPairSync("rsa", { modulusLength: 2048 });
/** What `./deploy` prints: a setting, the masked password and its length. */
const DEPLOYED = "info *** 11\n";
let server: DevServer;
let sops = "";

function examples(heading: string): readonly string[] {
  const section = sections.find((text) => text.startsWith(heading)) ?? "";
  return [...section.matchAll(/^```\w+\n(.*?)^```$/gms)].map(([, code = ""]) => code);
}

/** Returns the output of a script, which must succeed. It has a token only if `variables` has one. */
async function shell(script: string, variables: NodeJS.ProcessEnv = { VAULT_TOKEN: "root" }): Promise<string> {
  const PATH = `${folder}:${dirname(sops)}:${process.env["PATH"]}`;
  const env = { ...CHILD_ENVIRONMENT, PATH, HOME: join(folder, "home"), VAULT_ADDR: server.address, ...variables };
  return (await execute("bash", ["-eo", "pipefail", "-c", script], { cwd: folder, env })).stdout;
}

function signed(claims: object): string {
  const now = Math.floor(Date.now() / 1000);
  const payload = { jti: randomUUID(), iat: now, nbf: now - 5, exp: now + 300, ...claims };
  const parts = [{ alg: "RS256", typ: "JWT", kid: "1" }, payload];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${text}.${sign("sha256", Buffer.from(text), keys.privateKey).toString("base64url")}`;
}

const withTestKey = (script: string): string =>
  script.replace("oidc_discovery_url=", "jwt_validation_pubkeys=@key.pem bound_issuer=");
const login = (mount: string, claims: object) =>
  server.ask("POST", `auth/${mount}/login`, { role: "shop", jwt: signed(claims) });

beforeAll(async () => {
  await execute(join(root, "test/programs/install.sh"), ["jq", "jq"]);
  sops = (await execute(join(root, "test/programs/sops.sh"))).stdout.trim();
  server = await DevServer.start(folder);
  const [project = "", policy = ""] = examples("Secrets in pipelines");
  const script = (name: string, code: string) =>
    writeFileSync(join(folder, name), `#!/bin/sh\n${code}\n`, { mode: 0o755 });
  script("strongroom", `exec "${process.execPath}" --conditions=source "${STRONGROOM}" "$@"`);
  script("deploy", `echo "$LOG_LEVEL $DB_PASSWORD \${#DB_PASSWORD}"`);
  writeFileSync(join(folder, ".env"), project);
  writeFileSync(join(folder, "key.pem"), keys.publicKey.export({ type: "spki", format: "pem" }));
  await server.ask("POST", "secret/data/shop/db", { data: { password: "db-password" } });
  await shell(policy);
}, SERVICE_START_MS);

afterAll(async () => {
  await server.close();
  rmSync(folder, { recursive: true, force: true });
});

describe("the page on pipelines", { timeout: 180_000 }, () => {
  it("lets a GitHub job on main deploy, and no other", async () => {
    const claims = {
      iss: "https://token.actions.githubusercontent.com",
      sub: "repo:acme/shop:ref:refs/heads/main",
      aud: "strongroom",
      repository: "acme/shop",
      repository_id: "4711",
      repository_owner: "acme",
      ref: "refs/heads/main",
      ref_type: "branch",
      event_name: "push",
      run_id: "90210",
      job_workflow_ref: "acme/shop/.github/workflows/deploy.yml@refs/heads/main",
    };
    const runner = createServer(({ url = "", headers }, response) => {
      const aud = new URL(url, "http://runner").searchParams.get("audience");
      if (headers.authorization === "Bearer of-the-job")
        response.end(JSON.stringify({ value: signed({ ...claims, aud }) }));
      else response.writeHead(401).end();
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void runner.close());
    await once(runner, "listening");
    const [setup = "", workflow = ""] = examples("GitHub");
    await shell(withTestKey(setup));
    const { jobs } = parse(workflow) as { jobs: { deploy: { steps: { run?: string }[] } } };
    const variables = {
      ACTIONS_ID_TOKEN_REQUEST_URL: `http://127.0.0.1:${(runner.address() as AddressInfo).port}/token?api-version=2.0`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: "of-the-job",
      RUNNER_TEMP: folder,
    };
    expect(await shell(jobs.deploy.steps.at(-1)?.run ?? "", variables)).toBe(DEPLOYED);
    await login("github", claims);
    for (const other of [
      { repository_id: "4712" },
      { ref: "refs/pull/7/merge" },
      { event_name: "pull_request_target" },
      { aud: "https://github.com/acme" },
    ]) {
      await expect(login("github", { ...claims, ...other })).rejects.toThrow(": 400 ");
    }
  });

  it("lets a GitLab job on a protected branch deploy, and no other", async () => {
    const claims = {
      iss: "https://gitlab.example.com",
      sub: "project_path:acme/shop:ref_type:branch:ref:main",
      aud: "strongroom",
      namespace_id: "12",
      project_id: "4711",
      project_path: "acme/shop",
      pipeline_source: "push",
      job_id: "90210",
      runner_id: 3,
      ref: "main",
      ref_type: "branch",
      ref_protected: "true",
    };
    const [setup = "", pipeline = ""] = examples("GitLab");
    await shell(withTestKey(setup));
    const { deploy } = parse(pipeline) as { deploy: { script: string[] } };
    expect(await shell(deploy.script.join("\n"), { ID_TOKEN: signed(claims) })).toBe(DEPLOYED);
    await login("gitlab", claims);
    for (const other of [{ project_id: "4712" }, { ref_protected: "false" }, { ref_type: "tag" }]) {
      await expect(login("gitlab", { ...claims, ...other })).rejects.toThrow(": 400 ");
    }
  });

  it("encrypts and rotates a file with SOPS, which opens only with the policy", async () => {
    const [setup = "", rotation = ""] = examples("SOPS");
    const [file, plain] = [join(folder, "values.yaml"), "password: in-the-file\n"];
    writeFileSync(file, plain);
    await shell(`${setup}cp values.yaml old.yaml\n${rotation}`);
    expect(readFileSync(file, "utf8")).toContain("vault:v2:");
    expect(readFileSync(file, "utf8")).not.toContain("in-the-file");
    for (const id of ["sops-read", "shop"]) await server.ask("POST", "auth/token/create", { id, policies: [id] });
    const decrypt = "sops decrypt old.yaml; sops decrypt values.yaml";
    expect(await shell(decrypt, { VAULT_TOKEN: "sops-read" })).toBe(plain + plain);
    await expect(shell(decrypt, { VAULT_TOKEN: "shop" })).rejects.toThrow("403");
  });

  it("starts the command of the systemd unit from a credential", async () => {
    const [setup = "", unit = ""] = examples("systemd");
    await shell(setup.replace(/systemd-creds .*/, "cat > secret-id"));
    const [, command = ""] = /^ExecStart=(.*\\\n.*)/m.exec(unit) ?? [];
    expect(await shell(command.replace("%d", folder), {})).toBe(DEPLOYED);
  });
});
