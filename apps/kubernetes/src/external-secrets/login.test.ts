import { AzureTenant, GoogleCloud } from "@strongroom/cloud/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import type { Source } from "./catalog.ts";
import { homeOf, loginOf } from "./login.ts";
import { References } from "./references.ts";
import type { Auth, KeyReference, Provider } from "./specs.ts";

type Part = Omit<Provider, "server" | "version">;

const OWN = { name: "own" };
const AZURE = { path: "azure", role: "r", tenantId: "t", clientId: "c", serviceAccountRef: OWN };

/** Every place at which a provider can name another object. */
const PLACES: Readonly<Record<string, (named: KeyReference) => Part>> = {
  caProvider: (named) => ({ caProvider: { ...named, type: "Secret" } }),
  "tls.certSecretRef": (certSecretRef) => ({ tls: { certSecretRef } }),
  "tls.keySecretRef": (keySecretRef) => ({ tls: { keySecretRef } }),
  tokenSecretRef: (tokenSecretRef) => ({ auth: { tokenSecretRef } }),
  "appRole.roleRef": (roleRef) => ({ auth: { appRole: { path: "approle", roleRef, secretRef: OWN } } }),
  "appRole.secretRef": (secretRef) => ({ auth: { appRole: { path: "approle", secretRef } } }),
  "kubernetes.serviceAccountRef": (serviceAccountRef) => ({
    auth: { kubernetes: { mountPath: "k", role: "r", serviceAccountRef } },
  }),
  "kubernetes.secretRef": (secretRef) => ({ auth: { kubernetes: { mountPath: "k", role: "r", secretRef } } }),
  "ldap.secretRef": (secretRef) => ({ auth: { ldap: { path: "ldap", username: "u", secretRef } } }),
  "userPass.secretRef": (secretRef) => ({ auth: { userPass: { path: "userpass", username: "u", secretRef } } }),
  "cert.clientCert": (clientCert) => ({ auth: { cert: { path: "cert", clientCert, secretRef: OWN } } }),
  "cert.secretRef": (secretRef) => ({ auth: { cert: { path: "cert", clientCert: OWN, secretRef } } }),
  "gcp.secretRef": (secretAccessKeySecretRef) => ({
    auth: { gcp: { path: "gcp", role: "r", secretRef: { secretAccessKeySecretRef } } },
  }),
  "azure.serviceAccountRef": (serviceAccountRef) => ({ auth: { azure: { ...AZURE, serviceAccountRef } } }),
  "jwt.secretRef": (secretRef) => ({ auth: { jwt: { path: "jwt", secretRef } } }),
  "jwt.kubernetesServiceAccountToken": (serviceAccountRef) => ({
    auth: { jwt: { path: "jwt", kubernetesServiceAccountToken: { serviceAccountRef } } },
  }),
};

const providerOf = (part: Part): Provider => ({ server: "https://strongroom.test", version: "v2", ...part });

function storeOf(part: Part, namespace?: string): Source {
  const object =
    namespace === undefined ? objectOf("ClusterSecretStore", OWN) : objectOf("SecretStore", { ...OWN, namespace });
  return { object, provider: providerOf(part), checkIntervalMs: 1 };
}

describe("homeOf", () => {
  it.each(Object.entries(PLACES))("keeps %s of a SecretStore in the store's namespace", (_place, naming) => {
    const homeWith = (named: KeyReference) => homeOf(storeOf(naming(named), "shop"), "shop");
    expect([homeWith({ name: "a" }), homeWith({ name: "a", namespace: "shop" })]).toEqual(["shop", "shop"]);
    expect(() => homeWith({ name: "a", namespace: "bank" })).toThrow("a SecretStore may refer only to its own");
  });

  it("shares the login of a ClusterSecretStore only if every reference names its namespace", () => {
    const named = { name: "a", namespace: "strongroom" };
    const auth = { tokenSecretRef: named };
    expect(homeOf(storeOf({ auth, tls: { certSecretRef: named } }), "shop")).toBe("");
    expect(homeOf(storeOf({ auth, tls: { certSecretRef: OWN } }), "shop")).toBe("shop");
  });
});

describe("loginOf", () => {
  const loginWith = (part: Part) => () => loginOf(providerOf(part), new References(new MemoryApi(), "shop"));

  it("signs for gcp with the key in a Secret, and exchanges the token of a service account for azure", async () => {
    const [google, azure] = [new GoogleCloud(), new AzureTenant()];
    await azure.listen();
    vi.stubEnv("AZURE_AUTHORITY_HOST", azure.url);
    onTestFinished(() => azure.close().finally(() => vi.unstubAllEnvs()));
    const accountToken = vi.fn(async () => azure.federatedToken);
    const from = { credential: async () => google.addKey(google.instance.account.email), accountToken };
    const claimsOf = async (auth: Auth): Promise<unknown> => {
      const login = await loginOf(providerOf({ auth }), from)();
      const [, claims = ""] = String("data" in login && login.data["jwt"]).split(".");
      return JSON.parse(Buffer.from(claims, "base64url").toString());
    };
    const gcp = { path: "gcp", role: "r", secretRef: { secretAccessKeySecretRef: OWN } };
    expect(await claimsOf({ gcp })).toMatchObject({ sub: google.instance.account.email, aud: "vault/r" });
    const identity = { tenantId: azure.fields()["tenant_id"] ?? "", clientId: azure.machine.clientId };
    expect(await claimsOf({ azure: { ...AZURE, ...identity } })).toHaveProperty("oid", azure.machine.principalId);
    expect(accountToken).toHaveBeenCalledWith({ ...OWN, audiences: ["api://AzureADTokenExchange"] });
  });

  it("never falls back to the controller's own account", () => {
    expect(loginWith({ auth: { kubernetes: { mountPath: "k", role: "r" } } })).toThrow("sends no token of its own");
    expect(loginWith({ auth: { gcp: { path: "gcp", role: "r" } } })).toThrow("sends no token of its own");
    expect(loginWith({ auth: { azure: { ...AZURE, clientId: "" } } })).toThrow("needs tenantId and clientId");
    expect(loginWith({})).toThrow("must have one of");
  });

  it.each<Part>([
    { auth: { appRole: { path: "../sys", roleId: "r", secretRef: OWN } } },
    { auth: { kubernetes: { mountPath: "../sys", role: "r", secretRef: OWN } } },
    { auth: { gcp: { path: "../sys", role: "r", secretRef: { secretAccessKeySecretRef: OWN } } } },
    { auth: { azure: { ...AZURE, path: "../sys" } } },
    { auth: { jwt: { path: "../sys", secretRef: OWN } } },
    { auth: { ldap: { path: "../sys", username: "u", secretRef: OWN } } },
    { auth: { userPass: { path: "userpass", username: "../../../sys", secretRef: OWN } } },
    { auth: { cert: { path: "../sys", clientCert: OWN, secretRef: OWN } } },
  ])("sends credentials only to a path below auth/: %j", (part) => {
    expect(loginWith(part)).toThrow('must not have the segment "." or ".."');
  });
});
