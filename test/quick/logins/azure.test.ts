import { auth } from "@strongroom/client";
import { AzureTenant, azureFailure } from "@strongroom/cloud/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { listening, openMount } from "./login-mount.ts";

const VM = "Microsoft.Compute/virtualMachines";
const IDENTITIES = "Microsoft.ManagedIdentity/userAssignedIdentities";

async function open(role: object = {}, config: object = {}) {
  const [azure, mount] = [await listening(new AzureTenant()), await openMount("azure")];
  const { machine } = azure;
  await mount.write("config", { ...azure.fields(), resource: "https://management.azure.com", ...config });
  await mount.write("role/web", { bound_service_principal_ids: machine.principalId, token_policies: "app", ...role });
  const logIn = (names: object = {}, claims: object = {}) =>
    mount.login("login", { body: { role: "web", jwt: azure.token(claims), ...names } });
  return {
    ...mount,
    azure,
    machine,
    logIn,
    shop: { subscription_id: azure.subscriptionId, resource_group_name: "shop" },
  };
}

describe("an azure role", () => {
  it("admits a token of its tenant, audience, principals and groups only", async () => {
    const { logIn, machine, write } = await open({ bound_group_ids: "g1" });
    machine.groups = ["g0", "g1"];
    expect(await logIn()).toMatchObject({ policies: ["app", "default"], metadata: { vm_name: "web-1", role: "web" } });
    await expect(logIn({}, { iss: "https://sts.windows.net/other/" })).rejects.toThrow("issuer");
    await expect(logIn({}, { aud: "https://vault.azure.net" })).rejects.toThrow("audience");
    await expect(logIn({}, { exp: 1 })).rejects.toThrow("expired");
    await expect(logIn({}, { oid: "other" })).rejects.toThrow("service principal not authorized");
    await expect(logIn({}, { groups: ["g0"] })).rejects.toThrow("groups not authorized");
    for (const bound_group_ids of ["*", ""])
      await expect(write("role/web", { bound_service_principal_ids: "*", bound_group_ids })).rejects.toThrow(
        "at least one",
      );
  });

  it("names a tenant_id that cannot work", async () => {
    const { write, logIn } = await open({});
    await write("config", { tenant_id: "a b" });
    await expect(logIn()).rejects.toThrow("tenant_id");
  });

  it("admits a token of version 2, whose audience is a client ID", async () => {
    const { logIn, azure, machine } = await open({}, { resource: "api://1234" });
    azure.tokenVersion = 2;
    expect((await logIn({}, { aud: "1234" })).metadata).toHaveProperty("app_id", machine.clientId);
    await expect(logIn({}, { aud: "5678" })).rejects.toThrow("the client ID of the application");
    await expect(logIn({}, { aud: "1234", iss: "https://login.microsoftonline.com/other/v2.0" })).rejects.toThrow(
      "issuer",
    );
    azure.tokenVersion = 1;
    await expect(logIn({}, { aud: "1234" })).rejects.toThrow("audience");
  });

  it("asks Graph for the groups that a token leaves out", async () => {
    const { logIn, azure, machine, renew, write } = await open({ bound_group_ids: "g200" });
    machine.groups = Array.from({ length: 201 }, (_, at) => `g${at}`);
    const { token } = await logIn();
    await renew({ token });
    machine.groups[200] = "other";
    for (const refused of [logIn, () => renew({ token })])
      await expect(refused()).rejects.toThrow("groups not authorized");
    azure.fault = ({ url }) => (url.pathname.startsWith("/v1.0/") ? azureFailure(403, "Denied") : undefined);
    await expect(logIn()).rejects.toThrow("may not read them in Graph");
    await write("role/web", { bound_group_ids: "" });
    await logIn();
  });

  it("ignores the name of a machine that the token cannot confirm, also after a throttled request for it", async () => {
    const { login, logIn, azure, machine, write } = await open(
      { bound_resource_groups: "shop" },
      { resource: "api://vault" },
    );
    const { principalId, clientId } = machine;
    const own = azure.addResource("shop", `${IDENTITIES}/own`, { properties: { principalId, clientId } });
    const faults = [429, 404].map((status) => ({ status, json: {}, headers: { "Retry-After": "0" } }));
    azure.fault = () => faults.pop();
    const options = { role: "web", resource: "api://vault", environment: azure.environment() };
    const given = await auth.azure(options)();
    const body = "data" in given ? given.data : {};
    expect(body).toHaveProperty("vm_name", "web-1");
    const { metadata } = await login("login", { body });
    expect(metadata).toHaveProperty("resource_id", own);
    expect(metadata).not.toHaveProperty("vm_name");
    await logIn({ vmss_name: "pool" }, { aud: "api://vault", xms_mirid: own });
    await write("role/web", { bound_scale_sets: "pool" });
    await expect(login("login", { body: { ...body, vmss_name: "pool" } })).rejects.toThrow("names no machine");
    await expect(auth.azure({ ...options, clientId: "other" })()).rejects.toThrow("Identity not found");
  });

  it("checks each bound of the resource", async () => {
    const { logIn, shop, write } = await open();
    const met = {
      bound_subscription_ids: shop.subscription_id,
      bound_resource_groups: "SHOP",
      bound_locations: "westeurope",
      bound_scale_sets: "",
    };
    await write("role/web", met);
    await logIn({ ...shop, vm_name: "WEB-1" });
    for (const bound of Object.keys(met)) {
      await write("role/web", { ...met, [bound]: "other" });
      await expect(logIn({ ...shop, vm_name: "web-1" }), bound).rejects.toThrow("not authorized");
    }
  });

  it("may be bound to a resource alone", async () => {
    const { logIn, shop, write } = await open();
    const bounds = { bound_service_principal_ids: "", bound_subscription_ids: shop.subscription_id };
    await write("role/web", { ...bounds, bound_resource_groups: "shop" });
    await logIn(shop);
    await write("role/web", { bound_resource_groups: "bank" });
    await expect(logIn(shop)).rejects.toThrow("not authorized");
    await expect(write("role/web", { bound_subscription_ids: "", bound_resource_groups: "" })).rejects.toThrow(
      "at least one",
    );
  });

  it("refuses the name of another machine that has the same identity", async () => {
    const { logIn, shop, azure, machine } = await open({ bound_locations: "westeurope" });
    const shared = azure.addResource("identities", `${IDENTITIES}/shared`, {});
    const identity = { userAssignedIdentities: { [shared]: { principalId: machine.principalId } } };
    const good = azure.addResource("shop", `${VM}/good`, { identity });
    const far = azure.addResource("shop", `${VM}/far`, { identity, location: "eastus" });
    const from = (xms_az_rid: string) => ({ xms_mirid: shared, xms_az_rid });
    await logIn({ ...shop, vm_name: "good" }, from(good));
    await expect(logIn({ ...shop, vm_name: "good" }, from(far))).rejects.toThrow("do not match the claims");
    await expect(logIn({ ...shop, resource_id: good }, from(far))).rejects.toThrow("do not match the claims");
    await expect(logIn({ resource_group_name: "bank" }, from(good))).rejects.toThrow("do not match the claims");
    await expect(logIn({ ...shop, vm_name: "good" }, { xms_mirid: undefined })).rejects.toThrow(
      "only a user-assigned identity can match",
    );
    await expect(logIn({}, from(far))).rejects.toThrow("location not authorized");
  });

  it("puts no name of the client into metadata, and no malformed one into a URL", async () => {
    const { logIn, azure } = await open();
    const { metadata } = await logIn({ resource_group_name: "bank", vm_name: "db" });
    expect(metadata).toMatchObject({ resource_group_name: "shop", vm_name: "web-1" });
    const calls = azure.requests.length;
    const field = fc.constantFrom("subscription_id", "resource_group_name", "vm_name", "vmss_name", "resource_id");
    const bad = fc.tuple(fc.string(), fc.constantFrom("/../", "?", "#", "%", "*", "\n"), fc.string());
    const refuses = fc.asyncProperty(field, bad, async (name, parts) => {
      await expect(logIn({ [name]: parts.join("") })).rejects.toThrow(`${name} is not`);
    });
    await fc.assert(refuses, { seed: 1, numRuns: 40 });
    expect(azure.requests).toHaveLength(calls);
  });

  it("finds the scale set of a uniform and of a flexible machine", async () => {
    const { logIn, shop, azure, machine } = await open({ bound_scale_sets: "pool" });
    const identity = { principalId: machine.principalId };
    const pool = azure.addResource("shop", "Microsoft.Compute/virtualMachineScaleSets/pool", { identity });
    const flexible = azure.addResource("shop", `${VM}/pool_1`, {
      identity,
      properties: { virtualMachineScaleSet: { id: pool } },
    });
    for (const xms_mirid of [pool, `${pool}/virtualMachines/0`, flexible]) {
      expect((await logIn({ ...shop, vmss_name: "pool" }, { xms_mirid })).metadata).toHaveProperty("vmss_name", "pool");
      await expect(logIn({ ...shop, vmss_name: "other" }, { xms_mirid })).rejects.toThrow("not in the scale set");
    }
    await expect(logIn({ ...shop, vmss_name: "pool" })).rejects.toThrow("not in the scale set");
  });

  it("finds a workload identity in the role's groups if the pod names the group of its node", async () => {
    const { logIn, shop, azure, machine, write, renew } = await open({ bound_resource_groups: "empty,apps" });
    const { principalId, clientId } = machine;
    azure.addResource("apps", `${IDENTITIES}/pod`, { properties: { principalId, clientId } });
    const from = (resource_group_name: string) => logIn({ ...shop, resource_group_name }, { xms_mirid: undefined });
    const { token, metadata } = await from("nodes");
    expect(metadata).toHaveProperty("resource_group_name", "apps");
    await renew({ token });
    await write("role/web", { bound_resource_groups: "empty" });
    for (const group of ["nodes", "apps"]) await expect(from(group)).rejects.toThrow("does not have the identity");
  });

  it("admits another kind of resource, and a workload identity on the last page of its group", async () => {
    const { logIn, shop, azure, machine, login } = await open({
      bound_resource_groups: "shop",
      bound_locations: "westeurope",
    });
    const { principalId, clientId } = machine;
    const site = azure.addResource("shop", "Microsoft.Web/sites/store", {
      identity: { principalId },
      location: "West Europe",
    });
    expect((await logIn({ resource_id: site }, { xms_mirid: site })).metadata).toHaveProperty("resource_id", site);
    for (const name of "abcd") azure.addResource("shop", `${IDENTITIES}/${name}`, { properties: { clientId: name } });
    await expect(logIn(shop, { xms_mirid: undefined })).rejects.toThrow("does not have the identity");
    const own = azure.addResource("shop", `${IDENTITIES}/pod`, { properties: { principalId, clientId } });
    const environment = {
      AZURE_AUTHORITY_HOST: azure.url,
      AZURE_TENANT_ID: azure.fields()["tenant_id"],
      AZURE_CLIENT_ID: clientId,
    };
    const place = { subscriptionId: shop.subscription_id, resourceGroupName: "shop" };
    const given = await auth.azure({ role: "web", environment, federatedToken: azure.federatedToken, ...place })();
    expect((await login("login", { body: "data" in given ? given.data : {} })).metadata).toHaveProperty(
      "resource_id",
      own,
    );
  });
});

describe("the renewal of an azure login", () => {
  it("needs the machine to have the identity still", async () => {
    const { logIn, azure, renew } = await open({ bound_resource_groups: "shop" });
    const { token } = await logIn();
    await renew({ token });
    azure.addResource("shop", `${VM}/web-1`, { identity: { principalId: "new" } });
    await expect(renew({ token })).rejects.toThrow("does not have the identity");
  });

  it("needs the principal to be enabled and in its group still", async () => {
    const { logIn, machine, renew } = await open({ bound_group_ids: "g1" });
    machine.groups = ["g1"];
    const { token } = await logIn();
    await renew({ token });
    machine.groups = [];
    await expect(renew({ token })).rejects.toThrow("groups not authorized");
    machine.isEnabled = false;
    await expect(renew({ token })).rejects.toThrow("is disabled");
  });

  it("ends with Azure's token if the mount may not read the directory", async () => {
    const { logIn, azure, renew, time } = await open();
    azure.fault = ({ url }) =>
      url.pathname.startsWith("/v1.0/") ? azureFailure(403, "Authorization_RequestDenied") : undefined;
    const { token } = await logIn({}, { exp: Math.floor(Date.now() / 1000) + 5 });
    await renew({ token });
    time.advance(60_000);
    await expect(renew({ token })).rejects.toThrow("log in again");
  });
});

describe("the settings of azure", () => {
  it("never show the secret, and send a stored one to no new address", async () => {
    const { read, write } = await open();
    expect(await read("config")).not.toHaveProperty("client_secret");
    await expect(write("config", { authority_host: "http://127.0.0.1:1" })).rejects.toThrow("give client_secret again");
    await expect(write("config", { tenant_id: "../x" })).rejects.toThrow("tenant_id");
  });
});
