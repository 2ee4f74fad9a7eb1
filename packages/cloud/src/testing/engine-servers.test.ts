/** The providers' own SDKs work against the test servers of the secrets engines. All addresses are on loopback. */
import { AuthorizationManagementClient, type RoleDefinition } from "@azure/arm-authorization";
import { cloudresourcemanager } from "@googleapis/cloudresourcemanager";
import { auth, iam } from "@googleapis/iam";
import { auth as credentialsAuth, iamcredentials } from "@googleapis/iamcredentials";
import { Client, HTTPMessageHandler, RetryHandler } from "@microsoft/microsoft-graph-client";
import { testContext } from "@strongroom/logical/testing";
import { nodeTimers } from "@strongroom/runtime/node";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { GoogleAccounts } from "../engines/google-accounts.ts";
import { boundedWork } from "../engines/provider-calls.ts";
import { googleApi } from "../engines/providers/google-access.ts";
import { AzureGraph } from "./azure-graph.ts";
import { azureFailure } from "./azure-tenant.ts";
import { GoogleIam } from "./google-iam.ts";

const [google, azure] = [new GoogleIam(), new AzureGraph()];

beforeAll(async () => {
  vi.stubEnv("NO_PROXY", "127.0.0.1");
  await Promise.all([google.listen(), azure.listen()]);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all([google.close(), azure.close()]);
});

describe("Google's SDK", () => {
  const SCOPES = ["https://www.googleapis.com/auth/cloud-platform"];
  const ours = () => {
    const { mount } = testContext();
    const work = boundedWork({ mount, timers: nodeTimers, signal: undefined });
    return new GoogleAccounts(googleApi(google.fields(), mount), google.fields(), work);
  };
  const options = () => optionsWith(new auth.OAuth2());
  /** The SDKs depend on different releases of Google's library for credentials. */
  const optionsWith = async <T extends { setCredentials(tokens: { access_token: string }): void }>(client: T) => {
    client.setCredentials({ access_token: (await ours().tokenOfKey(google.fields().credentials, SCOPES)).token });
    return { auth: client, rootUrl: google.url };
  };

  it("manages an account and its keys, and uploads a key in the form in which the engine does", async () => {
    const accounts = iam({ version: "v1", ...(await options()) }).projects.serviceAccounts;
    const { data } = await accounts.create({ name: "projects/shop", requestBody: { accountId: "orders" } });
    const name = String(data.name);
    await ours()
      .createKey({ email: String(data.email), project: "shop", uniqueId: "" }, { mark: "marked" })
      .orRepeated();
    const sent = google.requests.at(-1);
    const key = String((await accounts.keys.list({ name, keyTypes: ["USER_MANAGED"] })).data.keys?.[0]?.name);
    const publicKeyData = String(
      (await accounts.keys.get({ name: key, publicKeyType: "TYPE_X509_PEM_FILE" })).data.publicKeyData,
    );
    await accounts.keys.delete({ name: key });
    expect((await accounts.keys.upload({ name, requestBody: { publicKeyData } })).data.keyOrigin).toBe("USER_PROVIDED");
    const theirs = google.requests.at(-1);
    expect([theirs?.url.pathname, theirs?.body]).toEqual([decodeURIComponent(sent?.url.pathname ?? ""), sent?.body]);

    const credentials = await optionsWith(new credentialsAuth.OAuth2());
    const tokens = iamcredentials({ version: "v1", ...credentials }).projects.serviceAccounts;
    const request = {
      name: `projects/-/serviceAccounts/${data.email}`,
      requestBody: { scope: SCOPES, lifetime: "60s" },
    };
    expect((await tokens.generateAccessToken(request)).data.accessToken).toMatch(/^ya29\./);
    await accounts.delete({ name });
    await expect(accounts.get({ name })).rejects.toMatchObject({ status: 404 });
  });

  it("changes a policy, and is refused with an old etag", async () => {
    const { projects } = cloudresourcemanager({ version: "v3", ...(await options()) });
    const resource = "projects/shop";
    const { data } = await projects.getIamPolicy({ resource, requestBody: { options: { requestedPolicyVersion: 3 } } });
    const bindings = [{ role: "roles/viewer", members: ["user:ada@example.org"] }];
    const write = () => projects.setIamPolicy({ resource, requestBody: { policy: { ...data, bindings } } });
    expect((await write()).data.bindings).toEqual(bindings);
    await expect(write()).rejects.toMatchObject({ status: 409 });
  });
});

describe("Microsoft's SDKs", () => {
  /** The SDKs send tokens only over TLS, so the tests add the header. */
  async function bearer(host: string): Promise<string> {
    const { tenant_id, ...fields } = azure.fields();
    const body = new URLSearchParams({
      ...fields,
      grant_type: "client_credentials",
      scope: `https://${host}/.default`,
    });
    const response = await fetch(`${azure.url}/${tenant_id}/oauth2/v2.0/token`, { method: "POST", body });
    return `Bearer ${((await response.json()) as { access_token: string }).access_token}`;
  }

  it("manage an application, its password and its membership, although a call is throttled", async () => {
    const graph = Client.initWithMiddleware({
      baseUrl: azure.url,
      middleware: [new RetryHandler(), new HTTPMessageHandler()],
      fetchOptions: { headers: { Authorization: await bearer("graph.microsoft.com") } },
    });
    const throttled = [{ ...azureFailure(429, "TooManyRequests"), headers: { "Retry-After": "0" } }];
    azure.fault = () => throttled.pop();
    const group = azure.add("group", "ada's");
    const found = await graph.api("/groups").filter("displayName eq 'ada''s'").get();
    expect(found.value).toMatchObject([{ id: group.id }]);
    const before = azure.objects();
    const { id, appId } = await graph.api("/applications").post({ displayName: "orders" });
    const principal = await graph.api("/servicePrincipals").post({ appId });
    const { keyId } = await graph
      .api(`/applications/${id}/addPassword`)
      .post({ passwordCredential: { displayName: "a" } });
    expect((await graph.api(`/applications/${id}`).get()).passwordCredentials).toMatchObject([
      { keyId, secretText: null },
    ]);
    await graph.api(`/applications/${id}/removePassword`).post({ keyId });
    await graph
      .api(`/groups/${group.id}/members/$ref`)
      .post({ "@odata.id": `${azure.url}/v1.0/directoryObjects/${principal.id}` });
    await graph.api(`/groups/${group.id}/members/${principal.id}/$ref`).delete();
    await graph.api(`/applications/${id}`).delete();
    await expect(graph.api(`/applications/${id}`).get()).rejects.toMatchObject({ code: "Request_ResourceNotFound" });
    for (const each of [id, principal.id]) await graph.api(`/directory/deletedItems/${each}`).delete();
    expect(azure.objects()).toEqual(before);
  });

  it("find a role on a later page, and assign it", async () => {
    const credential = { getToken: () => Promise.resolve(null) };
    const options = { endpoint: azure.url, allowInsecureConnection: true };
    const { pipeline, roleDefinitions, roleAssignments } = new AuthorizationManagementClient(
      credential,
      azure.subscriptionId,
      options,
    );
    const authorization = await bearer("management.azure.com");
    pipeline.removePolicy({ name: "bearerTokenAuthenticationPolicy" });
    pipeline.addPolicy({
      name: "bearer",
      sendRequest: (request, next) => {
        request.headers.set("authorization", authorization);
        return next(request);
      },
    });
    // The SDK adds the first slash.
    const scope = azure.scope.slice(1);
    let reader: RoleDefinition | undefined;
    for await (const found of roleDefinitions.list(scope, { filter: "roleName eq 'Reader'" })) reader = found;
    expect(reader?.roleName).toBe("Reader");
    const name = "44444444-4444-4444-8444-444444444444";
    const assign = (principalId: string) =>
      roleAssignments.create(scope, name, { principalId, roleDefinitionId: String(reader?.id) });
    await expect(assign(name)).rejects.toMatchObject({ code: "PrincipalNotFound" });
    expect(await assign(azure.add("servicePrincipal", "web").id)).toMatchObject({ name, scope: azure.scope });
    await roleAssignments.delete(scope, name);
    await expect(roleAssignments.get(scope, name)).rejects.toMatchObject({ statusCode: 404 });
  });
});
