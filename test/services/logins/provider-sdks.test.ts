/** Checks the test servers of the four providers with the providers' own libraries. */
import { ManagedServiceIdentityClient } from "@azure/arm-msi";
import { ConfidentialClientApplication, ManagedIdentityApplication } from "@azure/msal-node";
import { Octokit } from "@octokit/core";
import { paginateRest } from "@octokit/plugin-paginate-rest";
import { OktaAuth } from "@okta/okta-auth-js";
import { AzureTenant, GithubServer, GoogleCloud, OktaServer } from "@strongroom/cloud/testing";
import { Compute, OAuth2Client } from "google-auth-library";
import { afterEach, describe, expect, it, vi } from "vitest";
import { listening } from "../../quick/logins/login-mount.ts";

function useEnvironment(variables: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries({ ...variables, NO_PROXY: "127.0.0.1" })) vi.stubEnv(name, value);
}

afterEach(() => void vi.unstubAllEnvs());

describe("the test servers", () => {
  it("give Google's library tokens that it accepts, and the account of the machine", async () => {
    const google = await listening(new GoogleCloud());
    useEnvironment(google.environment());
    const machine = new Compute();
    const verifier = new OAuth2Client({
      endpoints: { oauth2FederatedSignonPemCertsUrl: `${google.url}/oauth2/v1/certs` },
    });
    const ticket = await verifier.verifyIdToken({
      idToken: await machine.fetchIdToken("vault/web"),
      audience: "vault/web",
    });
    const { email, uniqueId } = google.instance.account;
    expect(ticket.getPayload()).toMatchObject({
      sub: uniqueId,
      google: { compute_engine: { instance_name: "web-1" } },
    });
    const { data } = await machine.request({ url: `${google.url}/v1/projects/-/serviceAccounts/${email}` });
    expect(data).toMatchObject({ email, uniqueId });
  });

  it("give Azure's libraries tokens, all pages of identities, and their errors", async () => {
    const azure = await listening(new AzureTenant());
    useEnvironment(azure.environment());
    const managed = await new ManagedIdentityApplication().acquireToken({ resource: "https://management.azure.com" });
    expect(managed.accessToken.split(".")).toHaveLength(3);
    const { tenant_id: tenant, client_id: clientId = "", client_secret: clientSecret = "" } = azure.fields();
    // The library insists on HTTPS, so this client sends each of its requests to the test server.
    const send = async <T>(url: string, init: RequestInit) => {
      const response = await fetch(azure.url + new URL(url).pathname, init);
      return { status: response.status, headers: {}, body: (await response.json()) as T };
    };
    const application = new ConfidentialClientApplication({
      auth: { clientId, clientSecret, authority: `https://login.microsoftonline.com/${tenant}` },
      system: {
        networkClient: {
          sendGetRequestAsync: (url) => send(url, {}),
          sendPostRequestAsync: (url, options) => send(url, { method: "POST", body: options?.body ?? "" }),
        },
      },
    });
    const issued = await application.acquireTokenByClientCredential({
      scopes: ["https://management.azure.com/.default"],
    });
    const client = new ManagedServiceIdentityClient({ getToken: async () => null }, azure.subscriptionId, {
      endpoint: azure.url,
      allowInsecureConnection: true,
    });
    client.pipeline.removePolicy({ name: "bearerTokenAuthenticationPolicy" });
    const requestOptions = { customHeaders: { authorization: `Bearer ${issued?.accessToken}` } };
    for (const name of "abcd")
      azure.addResource("shop", `Microsoft.ManagedIdentity/userAssignedIdentities/${name}`, {
        properties: { clientId: name },
      });
    const listed: unknown[] = [];
    for await (const identity of client.userAssignedIdentities.listByResourceGroup("shop", { requestOptions }))
      listed.push(identity.clientId);
    expect(listed).toEqual(["a", "b", "c", "d"]);
    await expect(client.userAssignedIdentities.get("shop", "none", { requestOptions })).rejects.toMatchObject({
      code: "ResourceNotFound",
    });
  });

  it("give Octokit all pages of teams, and its errors", async () => {
    const github = await listening(new GithubServer());
    const { teams } = github.addMember("ada-token", "ada", ["Web"]);
    const as = (auth: string) => new (Octokit.plugin(paginateRest))({ auth, baseUrl: github.url });
    expect(await as("ada-token").paginate("GET /user/teams")).toEqual(teams);
    await expect(as("wrong").request("GET /user")).rejects.toMatchObject({ status: 401 });
  });

  it("take Okta's library through a password and a one-time code", async () => {
    const okta = await listening(new OktaServer());
    okta.user.status = "MFA_REQUIRED";
    const signIn = (password: string) =>
      new OktaAuth({ issuer: okta.url }).signInWithCredentials({ username: "ada", password });
    await expect(signIn("wrong")).rejects.toMatchObject({ errorCode: "E0000004" });
    const { factors } = await signIn(okta.user.password);
    const factor = factors?.find((each) => each["factorType"] === "token:software:totp");
    expect(await factor?.["verify"]({ passCode: okta.code })).toMatchObject({
      status: "SUCCESS",
      user: { id: okta.user.id },
    });
  });
});
