/** The gcp and azure engines on a whole node, against the clouds' test servers. */
import { AzureGraph, GoogleIam, googleFailure } from "@strongroom/cloud/testing";
import { VirtualTime } from "@strongroom/runtime/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { bodyOf, TestNode } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";

let time: VirtualTime;
let node: TestNode;
let google: GoogleIam;
let azure: AzureGraph;

const write = async (path: string, body: object = {}) => bodyOf(await node.call("update", path, { body: { ...body } }));
const read = async (path: string) => bodyOf(await node.call("read", path));
const WEB = { service_account_email: "web@shop.iam.gserviceaccount.com", token_scopes: ["email"] };

/** Each mount gets all addresses of its test server before anything calls a cloud. */
async function mount(path: string, type: "azure" | "gcp", changes: object = {}): Promise<void> {
  await write(path.replace(/[^/]+$/, "sys/mounts/$&"), { type });
  await write(`${path}/config`, { ...(type === "gcp" ? google : azure).fields(), ...changes });
}

async function expiring(within: string): Promise<unknown[]> {
  const { items } = bodyOf(await node.call("read", "sys/expiring", { query: new Map([["within", [within]]]) })) as {
    items: { kind: string }[];
  };
  return items.filter(({ kind }) => kind !== "permanent_token");
}

beforeEach(async () => {
  time = new VirtualTime();
  node = new TestNode(BACKENDS, { store: new MemoryStore({ clock: time, timers: time }) });
  [google, azure] = [new GoogleIam(), new AzureGraph()];
  await Promise.all([node.initialize(), google.listen(), azure.listen()]);
});

afterEach(() => Promise.all([node.core.close(), google.close(), azure.close()]));

describe("the engines of Google Cloud and Azure", () => {
  it("revoke their leases when their mounts are disabled", async () => {
    await Promise.all([mount("gcp", "gcp"), mount("azure", "azure")]);
    const before = [...google.objects(), ...azure.objects()];
    await write("gcp/static-account/web", { ...WEB, secret_type: "service_account_key" });
    await write("azure/roles/app", {
      azure_roles: [{ role_name: "Reader", scope: azure.scope }],
      permanently_delete: true,
    });
    await Promise.all([read("gcp/static-account/web/key"), read("azure/creds/app")]);
    expect([...google.objects(), ...azure.objects()]).toHaveLength(before.length + 5);
    for (const path of ["gcp", "azure"])
      expect(await node.call("delete", `sys/mounts/${path}`)).not.toHaveProperty("warnings.0");
    expect([...google.objects(), ...azure.objects()]).toEqual(before);
  });

  it("name the objects that stay in the clouds when a mount or a namespace is deleted", async () => {
    await write("sys/namespaces/shop");
    await Promise.all([mount("shop/gcp", "gcp"), mount("shop/azure", "azure")]);
    const bindings = 'resource "projects/shop" { roles = ["roles/viewer"] }';
    await write("shop/gcp/static-account/web", { ...WEB, bindings });
    await write("shop/gcp/roleset/app", { project: "shop", secret_type: "service_account_key", bindings });
    google.fault = ({ method }) => (method === "DELETE" ? googleFailure(403, "PERMISSION_DENIED") : undefined);
    await node.call("delete", "shop/gcp/roleset/app");
    await write("shop/azure/roles/app", {
      azure_roles: [{ role_name: "Reader", scope: azure.scope }],
      persist_app: true,
    });
    expect(await node.call("delete", "shop/sys/mounts/gcp")).toMatchObject({
      warnings: [expect.stringMatching(/^shop\/gcp\/ .*:\n {2}account .*\n {2}key .* of web@.*\n {2}binding of web@/)],
    });
    expect(await node.call("delete", "sys/namespaces/shop")).toMatchObject({
      warnings: [expect.stringMatching(/^shop\/azure\/ .*:\n {2}application vault-.*\n {2}assignment of /)],
    });
  });

  it("do not use the node's credentials in a namespace", async () => {
    await write("sys/namespaces/shop");
    // Should the guard fail, the node would still ask only the test servers.
    for (const [name, value] of Object.entries({ ...google.environment(), ...azure.environment() }))
      vi.stubEnv(name, value);
    await mount("shop/gcp", "gcp", { credentials: "" });
    await mount("shop/azure", "azure", { client_secret: "" });
    await expect(write("shop/gcp/static-account/web", WEB)).rejects.toThrow("may not use the node's credentials");
    await expect(write("shop/azure/roles/app", { application_object_id: "ab" })).rejects.toThrow("may not use");
    vi.unstubAllEnvs();
    expect([...google.requests, ...azure.requests]).toEqual([]);
  });

  it("serve other mounts while a provider hangs, and refuse an endless answer", async () => {
    for (const path of ["slow", "other"]) {
      await mount(path, "gcp");
      await write(`${path}/impersonated-account/web`, { ...WEB, token_scopes: [path] });
    }
    const [hanging, released] = [[] as unknown[], Promise.withResolvers<void>()];
    const isSlow = ({ body }: { body: string }) => body.includes('["slow"]');
    google.beforeAnswer = async (request) => {
      if (!isSlow(request)) return;
      hanging.push(request);
      await released.promise;
    };
    const waiting = Promise.allSettled(Array.from({ length: 3 }, () => read("slow/impersonated-account/web/token")));
    await expect.poll(() => hanging.length, { timeout: 30_000 }).toBe(3);
    expect(await read("other/impersonated-account/web/token")).toHaveProperty("token");
    google.fault = (request) => (isSlow(request) ? { status: 200, isEndless: true } : undefined);
    released.resolve();
    for (const outcome of await waiting)
      expect(outcome).toMatchObject({ reason: { message: expect.stringMatching(/^Google Cloud: .*larger than/) } });
  });

  it("share the rotation of the secret with the azure auth method", async () => {
    await write("sys/auth/azure", { type: "azure" });
    await write("auth/azure/config", { ...azure.fields(), resource: "https://management.azure.com/" });
    const shown = await read("auth/azure/config");
    for (let rotations = 0; rotations < 2; rotations++) await write("auth/azure/rotate-root");
    expect(azure.objects()).toEqual(["application strongroom", expect.stringMatching(/^password strongroom vault-/)]);
    expect(await read("auth/azure/config")).toEqual(shown);
  });

  it("report an account that cannot be deleted, and the end of a rotated secret", async () => {
    await Promise.all([mount("gcp", "gcp"), mount("azure", "azure", { root_password_ttl: "100h" })]);
    await write("azure/rotate-root");
    expect(await expiring("99h")).toEqual([]);
    expect(await expiring("101h")).toMatchObject([{ kind: "due_secret", name: "azure/config" }]);

    const before = google.objects();
    const bindings = 'resource "projects/shop" { roles = ["roles/viewer"] }';
    await write("gcp/roleset/app", { project: "shop", secret_type: "service_account_key", bindings });
    google.fault = ({ method }) => (method === "DELETE" ? googleFailure(403, "PERMISSION_DENIED") : undefined);
    await node.call("delete", "gcp/roleset/app");
    expect(await expiring("1h")).toMatchObject([{ name: "gcp/roleset/app", detail: expect.stringContaining("403") }]);
    google.fault = () => undefined;
    time.advance(600_000);
    await node.core.background.run("scheduler");
    await expect.poll(() => expiring("1h"), { timeout: 30_000 }).toEqual([]);
    expect(google.objects()).toEqual(before);
  });
});
