/** The gcp, azure, github and okta methods with the commands, the agent, OpenTofu and `import`. */

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunOptions, run } from "@strongroom/cli/testing";
import { AzureTenant, GithubServer, GoogleCloud, OktaServer } from "@strongroom/cloud/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { DevServer } from "../dev-process.ts";
import { commandsOf, fieldsOf, runScript } from "../docs/guide.ts";
import { openTofu } from "../open-tofu.ts";

const home = mkdtempSync(join(tmpdir(), "strongroom-providers-"));
const [google, azure, github, okta] = [new GoogleCloud(), new AzureTenant(), new GithubServer(), new OktaServer()];
/** The output of each guide. */
const printed = new Map<string, string>();
let server: DevServer;

const write = (path: string, body: Record<string, unknown>) => server.ask("POST", path, body);
const metadataServices = () => ({ ...google.environment(), ...azure.environment() });

async function command(args: readonly string[], options: RunOptions = {}) {
  const environment = { VAULT_ADDR: server.address, HOME: home, ...metadataServices(), ...options.environment };
  const result = await run(args, { ...options, environment });
  expect(result.code, result.out + result.err).toBe(0);
  return result;
}

/** Configures each method and logs in, with the commands of its guide. */
async function followGuides(): Promise<void> {
  const { credentials, custom_endpoint } = google.fields();
  const { tenant_id: TENANT, client_id: CLIENT, client_secret = "", ...azureAddresses } = azure.fields();
  const environment = { VAULT_ADDR: server.address, VAULT_TOKEN: "root", TENANT, CLIENT, ...metadataServices() };
  const files = { "key.json": credentials, "secret.txt": client_secret };
  const follow = async (page: string, replacements: Record<string, string>, input = "") =>
    printed.set(page, await runScript(commandsOf(page, replacements), { environment, files, input }));
  await follow("logins/gcp.md", { "@key.json": `@key.json ${fieldsOf({ custom_endpoint })}` });
  await follow("logins/azure.md", {
    "8f3c1b52-6d0e-4a77-9c41-2e5b7a90d6f3": azure.machine.principalId,
    "@secret.txt": `@secret.txt ${fieldsOf(azureAddresses)}`,
  });
  await follow("logins/github.md", { "4711": `42 base_url=${github.url}/` }, "ada-token");
  const oktaSettings = { "00example": `${okta.fields()["api_token"]}`, "=shop": `=shop base_url=${okta.url}` };
  await follow("logins/okta.md", oktaSettings, okta.user.password);
}

beforeAll(async () => {
  await Promise.all([google, azure, github, okta].map((provider) => provider.listen()));
  for (const [name, value] of Object.entries(metadataServices())) vi.stubEnv(name, value);
  server = await DevServer.start(home);
  github.addMember("ada-token", "ada", ["Platform"]);
  okta.user.groups.push("platform");
  await write("sys/policies/acl/web", { policy: 'path "secret/*" { capabilities = ["read"] }' });
  await write("secret/data/app", { data: { GREETING: "hello" } });
  await write("sys/auth/aws", { type: "aws" });
  await write("auth/aws/role/web", { bound_iam_principal_arn: "arn:aws:iam::123456789012:*" });
  await followGuides();
  await write("auth/okta/users/ada", { groups: "local" });
}, SERVICE_START_MS);

afterAll(async () => {
  await Promise.all([server, google, azure, github, okta].map((each) => each.close()));
  rmSync(home, { recursive: true, force: true });
});

describe("strongroom login", () => {
  it.each([
    ["logins/gcp.md", ["default", "web"]],
    ["logins/azure.md", ["default", "web"]],
    ["logins/github.md", ["admin", "default"]],
    ["logins/okta.md", ["admin", "default"]],
  ])("of %s gets a token that can be renewed", async (page, policies) => {
    const token = /^token +(\S+)/m.exec(printed.get(page) ?? "")?.[1] ?? "";
    expect(await server.ask("GET", "auth/token/lookup-self", undefined, token)).toMatchObject({ policies });
    await server.ask("POST", "auth/token/renew-self", {}, token);
  });

  it("gets 503 with the pause that GitHub asks for, and without GitHub's words", async () => {
    github.addMember("bo-token", "bo").refusal = "secondary limit";
    const body = JSON.stringify({ token: "bo-token" });
    const response = await fetch(`${server.address}/v1/auth/github/login`, { method: "POST", body });
    expect([response.status, response.headers.get("retry-after"), await response.json()]).toMatchObject([
      503,
      "60",
      { errors: ["GitHub answered 403 and limits the rate of requests"] },
    ]);
  });

  it("shows the number of Okta's push", async () => {
    okta.user.status = "MFA_REQUIRED";
    const onError = (text: string): void => {
      if (text.includes(`choose the number ${okta.number}`)) okta.user.push = "SUCCESS";
    };
    await command(["login", "-no-store", "-method=okta", "username=ada"], { typed: okta.user.password, onError });
    expect(okta.user.push).toBe("SUCCESS");
  });
});

describe.each(["gcp", "azure"])("with the method %s", (type) => {
  it("run passes a secret to its program", async () => {
    const file = join(home, `${type}.out`);
    await command([
      "run",
      `-method=${type}`,
      "-login=role=web",
      "secret/app",
      "--",
      "/bin/sh",
      "-c",
      `printf %s "$GREETING" >${file}`,
    ]);
    expect(readFileSync(file, "utf8")).toBe("hello");
  });

  it("the agent writes a token", async () => {
    const [file, path] = [join(home, `${type}.json`), join(home, `${type}.token`)];
    const auto_auth = { method: { type, config: { role: "web" } }, sink: { type: "file", config: { path } } };
    writeFileSync(file, JSON.stringify({ exit_after_auth: true, vault: { address: server.address }, auto_auth }));
    await command(["agent", `-config=${file}`]);
    const token = readFileSync(path, "utf8");
    expect(await server.ask("GET", "auth/token/lookup-self", undefined, token)).toHaveProperty(
      "path",
      `auth/${type}/login`,
    );
  });
});

describe("strongroom import", () => {
  it("copies the settings, roles and mappings, and names the secrets that it cannot", async () => {
    const target = await DevServer.start(home);
    try {
      const environment = { VAULT_ADDR: target.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
      const { out } = await run(["import", "-rate=0", server.address], { environment });
      for (const secret of ["credentials", "client_secret", "api_token"]) expect(out).toContain(`${secret}=`);
      const paths = [
        "aws/role/web",
        "gcp/role/web",
        "azure/config",
        "azure/role/web",
        "github/config",
        "github/map/teams/platform",
        "okta/config",
        "okta/users/ada",
        "okta/groups/platform",
      ];
      for (const path of paths) {
        const { policies: _older, ...settings } = await server.ask("GET", `auth/${path}`);
        expect(await target.ask("GET", `auth/${path}`), out).toMatchObject(settings);
      }
    } finally {
      await target.close();
    }
  }, 120_000);
});

describe("OpenTofu", () => {
  it("creates and changes each type with an empty second plan, and destroys it", {
    timeout: SERVICE_START_MS,
  }, async () => {
    cpSync(join(import.meta.dirname, "provider-logins.tf"), join(home, "main.tf"));
    const tofu = await openTofu(home);
    const addresses = { TF_VAR_google_url: google.url, TF_VAR_github_url: `${github.url}/` };
    const environment = {
      VAULT_ADDR: server.address,
      VAULT_TOKEN: "root",
      TF_VAR_google_key: google.fields().credentials,
      ...addresses,
    };
    for (const policy of ["-var=policy=app", "-var=policy=other"]) {
      await tofu(["apply", "-auto-approve", policy], environment);
      await tofu(["plan", "-detailed-exitcode", policy], environment);
    }
    expect(await server.ask("GET", "auth/tf-gcp/role/gce")).toHaveProperty("bound_labels", {
      team: "other",
      tier: "web",
    });
    await tofu(["destroy", "-auto-approve"], environment);
  });
});
