/** Google Secret Manager and its token endpoint, as their REST references describe them. */
import assert from "node:assert";
import { generateKeyPairSync, type KeyObject, verify } from "node:crypto";
import type { TestRequest, TestResponse } from "./api-server.ts";
import { googleFailure } from "./google-cloud.ts";
import { TOKEN, VaultServer } from "./vault-server.ts";

/** Responses name the project by its number. */
const PARENT = "projects/123456/secrets";
const ROUTE = /^\/v1\/projects\/shop\/secrets(?:\/([\w-]+)(?:\/versions\/(\w+))?)?(?::(\w+))?$/;

let keys: { readonly publicKey: KeyObject; readonly privateKey: KeyObject } | undefined;

export class GoogleServer extends VaultServer {
  readonly #labels = new Map<string, object>();

  fields(): Record<string, string> {
    keys ??= generateKeyPairSync("rsa", { modulusLength: 2048 });
    const private_key = keys.privateKey.export({ type: "pkcs8", format: "pem" });
    const file = {
      type: "service_account",
      client_email: "link@shop.test",
      private_key,
      token_uri: `${this.url}/token`,
    };
    return { service: "gcp", endpoint: this.url, project: "shop", credentials: JSON.stringify(file) };
  }

  protected answer({ method, url, headers, body }: TestRequest): TestResponse {
    if (url.pathname === "/token") return token(new URLSearchParams(body));
    if (headers.authorization !== `Bearer ${TOKEN}`) return googleFailure(401, "UNAUTHENTICATED");
    const [route, name, number, verb = ""] = ROUTE.exec(url.pathname) ?? [];
    assert(route !== undefined);
    if (name === undefined) return method === "GET" ? this.#list(url) : this.#create(url, body);
    if (!this.secrets.has(name)) return googleFailure(404, "NOT_FOUND");
    if (number !== undefined) return this.#version(name, number, `${method} ${verb}`);
    if (method === "GET") return { status: 200, json: { name: `${PARENT}/${name}`, labels: this.#labels.get(name) } };
    assert.equal(verb, "addVersion");
    const added = this.put(name, Buffer.from(JSON.parse(body).payload.data, "base64"));
    return { status: 200, json: { name: `${PARENT}/${name}/versions/${added}`, state: "ENABLED" } };
  }

  #list({ searchParams }: URL): TestResponse {
    const { names, next } = this.page(searchParams.get("pageToken"));
    const secrets = names.length === 0 ? undefined : names.map((name) => ({ name: `${PARENT}/${name}` }));
    return { status: 200, json: { secrets, nextPageToken: next } };
  }

  #create({ searchParams }: URL, body: string): TestResponse {
    const name = searchParams.get("secretId") ?? "";
    const { replication, labels } = JSON.parse(body);
    assert(/^[\w-]{1,255}$/.test(name) && replication.automatic);
    if (this.secrets.has(name)) return googleFailure(409, "ALREADY_EXISTS");
    this.secrets.set(name, []);
    this.#labels.set(name, labels);
    return { status: 200, json: { name: `${PARENT}/${name}`, labels } };
  }

  #version(secret: string, alias: string, call: string): TestResponse {
    const versions = this.secrets.get(secret) ?? [];
    const number = alias === "latest" ? versions.length : Number(alias);
    const version = versions[number - 1];
    if (version === undefined) return googleFailure(404, "NOT_FOUND");
    const name = `${PARENT}/${secret}/versions/${number}`;
    if (call === "POST disable") version.enabled = false;
    if (call !== "GET access") return { status: 200, json: { name, state: version.enabled ? "ENABLED" : "DISABLED" } };
    if (!version.enabled) return googleFailure(400, "FAILED_PRECONDITION");
    return { status: 200, json: { name, payload: { data: version.bytes.toString("base64") } } };
  }
}

function token(form: URLSearchParams): TestResponse {
  assert.equal(form.get("grant_type"), "urn:ietf:params:oauth:grant-type:jwt-bearer");
  const [header, claims, signature = ""] = (form.get("assertion") ?? "").split(".");
  assert(
    keys && verify("sha256", Buffer.from(`${header}.${claims}`), keys.publicKey, Buffer.from(signature, "base64url")),
  );
  return { status: 200, json: { access_token: TOKEN, expires_in: 3600, token_type: "Bearer" } };
}
