/** The gcp, azure, github and okta methods with the commands, the agent, OpenTofu and `import`. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunOptions, run } from "@strongroom/cli/testing";
import { AzureTenant, GithubServer, GoogleCloud, OktaServer } from "@strongroom/cloud/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { DevServer } from "../dev-process.ts";
import { openTofu } from "../open-tofu.ts";

const home = mkdtempSync(join(tmpdir(), "strongroom-providers-"));
const [google, azure, github, okta] = [new GoogleCloud(), new AzureTenant(), new GithubServer(), new OktaServer()];
let server: DevServer;

const write = (path: string, body: Record<string, unknown>) => server.ask("POST", path, body);
const metadataServices = () => ({ ...google.environment(), ...azure.environment() });

async function command(args: readonly string[], options: RunOptions = {}) {
  const environment = { VAULT_ADDR: server.address, HOME: home, ...metadataServices(), ...options.environment };
  const result = await run(args, { ...options, environment });
  expect(result.code, result.out + result.err).toBe(0);
  return result;
}

beforeAll(async () => {
  await Promise.all([google, azure, github, okta].map((provider) => provider.listen()));
  for (const [name, value] of Object.entries(metadataServices())) vi.stubEnv(name, value);
  server = await DevServer.start(home);
  github.addMember("ada-token", "ada", ["Platform"]);
  await write("sys/policies/acl/app", { policy: 'path "secret/*" { capabilities = ["read"] }' });
  await write("secret/data/app", { data: { GREETING: "hello" } });
  for (const type of ["aws", "gcp", "azure", "github", "okta"]) await write(`sys/auth/${type}`, { type });
  await write("auth/aws/role/web", { bound_iam_principal_arn: "arn:aws:iam::123456789012:*" });
  await write("auth/gcp/config", google.fields());
  await write("auth/gcp/role/web", { type: "gce", bound_projects: "shop", bound_labels: "team:shop", policies: "app" });
  await write("auth/azure/config", { ...azure.fields(), resource: "https://management.azure.com/" });
  await write("auth/azure/role/web", {
    bound_service_principal_ids: "*",
    bound_resource_groups: "shop",
    policies: "app",
  });
  await write("auth/github/config", github.fields());
  await write("auth/github/map/teams/platform", { value: "app" });
  await write("auth/okta/config", okta.fields());
  await write("auth/okta/users/ada", { groups: "local" });
  await write("auth/okta/groups/local", { policies: "app" });
}, SERVICE_START_MS);

afterAll(async () => {
  await Promise.all([server, google, azure, github, okta].map((each) => each.close()));
  rmSync(home, { recursive: true, force: true });
});

describe("strongroom login", () => {
  const logIn = (args: readonly string[], typed = "") =>
    command(["login", "-no-store", "-format=json", ...args], { typed });

  it.each([
    [["-method=gcp", "role=web"], ""],
    [["-method=azure", "role=web"], ""],
    [["-method=github"], "ada-token"],
    [["-method=okta", "username=ada"], "test-password"],
  ])("%j gets a token that can be renewed", async (args, typed) => {
    const { auth } = JSON.parse((await logIn(args, typed)).out);
    expect(auth.policies).toEqual(["app", "default"]);
    await server.ask("POST", "auth/token/renew-self", {}, auth.client_token);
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
        "okta/groups/local",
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
