/** OpenTofu configures the gcp and azure engines, and `import` moves them. The clouds are test servers on loopback. */

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { AzureGraph, GoogleIam } from "@strongroom/cloud/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";
import { exampleOf, fieldsOf, runScript } from "../docs/guide.ts";
import { openTofu, type Tofu } from "../open-tofu.ts";

const folder = mkdtempSync(join(tmpdir(), "strongroom-cloud-engines-"));
const [google, azure] = [new GoogleIam(), new AzureGraph()];
const objects = () => [...google.objects(), ...azure.objects()];
let first: DevServer;
let second: DevServer;
let tofu: Tofu;
let variables: NodeJS.ProcessEnv;
let before: readonly string[];

async function command(server: DevServer, line: string): Promise<string> {
  const environment = { VAULT_ADDR: server.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
  const { out, err } = await run(line.split(" "), { environment });
  return out + err;
}

beforeAll(async () => {
  await Promise.all([google.listen(), azure.listen()]);
  [first, second, tofu] = await Promise.all([DevServer.start(folder), DevServer.start(folder), openTofu(folder)]);
  cpSync(join(import.meta.dirname, "cloud-engines.tf"), join(folder, "main.tf"));
  azure.add("group", "shop");
  variables = {
    VAULT_ADDR: first.address,
    VAULT_TOKEN: "root",
    TF_VAR_google: JSON.stringify(google.fields()),
    TF_VAR_azure: JSON.stringify(azure.fields()),
    TF_VAR_subscription: azure.subscriptionId,
    TF_VAR_application: azure.add("application", "orders").id,
  };
  before = objects();
}, SERVICE_START_MS);

afterAll(async () => {
  await Promise.all([first, second, google, azure].map((server) => server.close()));
  rmSync(folder, { recursive: true, force: true });
});

describe("the engines of Google Cloud and Azure", { timeout: 180_000 }, () => {
  it("are configured by OpenTofu, whose second plan is empty", async () => {
    await tofu(["apply", "-auto-approve"], variables);
    await tofu(["plan", "-detailed-exitcode"], variables);
    expect(await command(first, "read -field=token gcp/roleset/orders/token")).toMatch(/^ya29\./);
    expect(await command(first, "read gcp/static-account/web/key")).toContain("lease_id");
    for (const role of ["existing", "leased", "persisted"])
      expect(await command(first, `read azure/creds/${role}`)).toContain("client_secret");
  });

  it("are known to who-can", async () => {
    const policy = 'path "azure/creds/leased" { capabilities = ["read"] }';
    await first.ask("POST", "identity/group", { name: "deployers", policies: ["deployer"] });
    await first.ask("POST", "sys/policies/acl/deployer", { policy });
    expect(await command(first, "policy who-can read azure/creds/Leased")).toContain("deployers");
  });

  it("are imported without a change to the clouds, and their roles follow the credentials", async () => {
    const [owned, calls] = [objects(), google.requests.length + azure.requests.length];
    const importAll = () => command(second, `import -rate=0 -only=gcp/ -only=azure/ ${first.address}`);
    expect(await importAll()).toContain("Enter the mount's credentials, and import again");
    expect(google.requests.length + azure.requests.length).toBe(calls);
    expect(await second.ask("GET", "gcp/config")).toEqual(await first.ask("GET", "gcp/config"));
    expect(await second.ask("GET", "azure/config")).toEqual(await first.ask("GET", "azure/config"));
    await second.ask("POST", "gcp/config", { credentials: google.fields().credentials });
    await second.ask("POST", "azure/config", { client_secret: azure.fields()["client_secret"] });
    const report = await importAll();
    for (const path of ["gcp/impersonated-account/web", "azure/roles/existing", "azure/roles/leased"])
      expect(await second.ask("GET", path), report).toEqual(await first.ask("GET", path));
    expect(objects()).toEqual(owned);

    for (const path of ["gcp/roleset/orders", "gcp/static-account/web", "azure/roles/persisted"]) {
      const [, body = ""] = new RegExp(`printf %s '([^']+)' \\| strongroom write ${path} -`).exec(report) ?? [];
      await second.ask("POST", path, JSON.parse(body));
      await second.ask("DELETE", path);
    }
    expect(objects()).toEqual(owned);
  });

  it("leave nothing in the clouds when OpenTofu destroys them", async () => {
    await tofu(["destroy", "-auto-approve"], variables);
    expect(objects()).toEqual(before);
  });
});

describe("the guide", () => {
  const environment = () => ({ VAULT_ADDR: first.address, VAULT_TOKEN: "root" });

  it("of Google Cloud gets a token", async () => {
    google.addAccount("deploy");
    const { credentials, custom_endpoint } = google.fields();
    const script = exampleOf("engines/gcp.md", { "@key.json": `@key.json ${fieldsOf({ custom_endpoint })}` });
    const printed = await runScript(script, { environment: environment(), files: { "key.json": credentials } });
    expect(printed).toMatch(/^token +ya29\./m);
  });

  it("of Azure gets a password", async () => {
    const { client_secret: input = "", tenant_id, client_id, ...addresses } = azure.fields();
    const script = exampleOf("engines/azure.md", {
      "subscription_id=…": `subscription_id=${azure.subscriptionId} ${fieldsOf(addresses)}`,
      "tenant_id=…": `tenant_id=${tenant_id}`,
      "client_id=…": `client_id=${client_id}`,
      "object_id=…": `object_id=${azure.add("application", "deploy").id}`,
    });
    expect(await runScript(script, { environment: environment(), input })).toMatch(/^client_id .*\nclient_secret /m);
  });
});
