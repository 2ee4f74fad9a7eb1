/** The secrets of Azure Key Vault and the token endpoint of Entra ID, as their REST references describe them. */
import assert from "node:assert";
import type { TestRequest, TestResponse } from "./api-server.ts";
import { azureFailure } from "./azure-tenant.ts";
import { type StoredVersion, TOKEN, VaultServer } from "./vault-server.ts";

const CLIENT_SECRET = "test-client-secret";
const ROUTE = /^\/secrets(?:\/([\da-z-]{1,127})(?:\/(\w*))?)?$/i;
const DELETED_ROUTE = /^\/deletedsecrets\/([\da-z-]{1,127})(\/recover)?$/i;
const CREATED_SECONDS = 1_700_000_000;

export class AzureServer extends VaultServer {
  readonly #deleted = new Map<string, StoredVersion[]>();

  /** Deletes a secret as the portal does. Its name stays taken until it is recovered. */
  softDelete(name: string): void {
    this.#deleted.set(name, this.secrets.get(name) ?? []);
    this.secrets.delete(name);
  }

  fields(): Record<string, string> {
    const login = { tenant_id: "shop", client_id: "link", client_secret: CLIENT_SECRET };
    return { service: "azure", endpoint: this.url, authority_host: this.url, ...login };
  }

  protected answer({ method, url, headers, body }: TestRequest): TestResponse {
    if (url.pathname === "/shop/oauth2/v2.0/token") return token(new URLSearchParams(body));
    if (headers.authorization !== `Bearer ${TOKEN}`) {
      const challenge = `Bearer authorization="${this.url}/shop", resource="https://vault.azure.net"`;
      return { ...azureFailure(401, "Unauthorized"), headers: { "WWW-Authenticate": challenge } };
    }
    const [, deleted, recovers] = DELETED_ROUTE.exec(url.pathname) ?? [];
    if (deleted !== undefined) return this.#deletedSecret(deleted, method === "POST" && recovers !== undefined);
    const [route, given, id] = ROUTE.exec(url.pathname) ?? [];
    assert(route !== undefined && url.searchParams.has("api-version"));
    if (given === undefined) return this.#list(url);
    const name = [...this.secrets.keys()].find((each) => each.toLowerCase() === given.toLowerCase()) ?? given;
    if (method === "PUT" && this.#deleted.has(name))
      return azureFailure(409, "Conflict", { code: "ObjectIsDeletedButRecoverable" });
    if (method === "PUT") this.put(name, JSON.parse(body).value, JSON.parse(body).tags);
    const versions = this.secrets.get(name) ?? [];
    const number = id && id !== "versions" ? Number(id) : versions.length;
    const version = versions[number - 1];
    if (version === undefined) return azureFailure(404, "SecretNotFound");
    if (id === "versions")
      return { status: 200, json: { value: versions.map((_, i) => this.#item(name, i + 1)), nextLink: null } };
    if (method === "PATCH") {
      version.enabled = JSON.parse(body).attributes.enabled;
      return { status: 200, json: this.#item(name, number) };
    }
    if (!version.enabled) return azureFailure(403, "Forbidden", { code: "SecretDisabled" });
    return { status: 200, json: { ...this.#item(name, number), value: version.bytes.toString() } };
  }

  #deletedSecret(name: string, recovers: boolean): TestResponse {
    const versions = this.#deleted.get(name);
    if (versions === undefined) return azureFailure(404, "SecretNotFound");
    if (recovers) {
      this.secrets.set(name, versions);
      this.#deleted.delete(name);
    }
    return { status: 200, json: { id: `${this.url}/secrets/${name}/${versions.length}`, tags: versions.at(-1)?.tags } };
  }

  #list({ searchParams }: URL): TestResponse {
    assert(Number(searchParams.get("maxresults")) <= 25);
    const { names, next } = this.page(searchParams.get("$skiptoken"));
    const value = names.map((name) => ({
      ...this.#item(name, this.secrets.get(name)?.length ?? 0),
      id: `${this.url}/secrets/${name}`,
    }));
    return {
      status: 200,
      json: { value, nextLink: next ? `${this.url}/secrets?api-version=7.4&$skiptoken=${next}` : null },
    };
  }

  #item(name: string, number: number): object {
    const { enabled, tags } = this.secrets.get(name)?.[number - 1] ?? {};
    const created = CREATED_SECONDS + number;
    return { id: `${this.url}/secrets/${name}/${number}`, attributes: { enabled, created, updated: created }, tags };
  }
}

function token(form: URLSearchParams): TestResponse {
  assert.deepEqual(
    [form.get("grant_type"), form.get("scope")],
    ["client_credentials", "https://vault.azure.net/.default"],
  );
  if (form.get("client_secret") !== CLIENT_SECRET) return { status: 401, json: { error: "invalid_client" } };
  return { status: 200, json: { access_token: TOKEN, expires_in: 3600, token_type: "Bearer" } };
}
