/** The secrets of Azure Key Vault, over its REST API. */
import { isUtf8 } from "node:buffer";
import { trimEnd } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { serverUrl } from "../server-url.ts";
import { AccessTokens } from "../tokens/access-token.ts";
import { azureCloud } from "../tokens/azure-clouds.ts";
import { requestAzureToken } from "../tokens/azure-credentials.ts";
import { JsonClient } from "../tokens/json-client.ts";
import { KeyServiceSettings, withEnvironment } from "../tokens/key-service-settings.ts";
import {
  type CloudVault,
  type Described,
  type Listed,
  OWNER_TAG,
  type SecretChange,
  type SecretValue,
  VaultError,
} from "./cloud-vault.ts";
import type { VaultAccess } from "./vault-access.ts";
import {
  allPages,
  bearer,
  type Call,
  type Json,
  objectOf,
  objectsOf,
  textOf,
  VaultApi,
  vaultHttp,
} from "./vault-http.ts";

const API_VERSION = "7.4";
const ABSENT = "SecretNotFound";
const DISABLED = "SecretDisabled";
/** Azure's times are whole seconds, so a recent one may stand for several versions. The margin covers clock skew. */
const SETTLED_SECONDS = 120;

const NODE_VARIABLES = {
  tenant_id: { shared: ["AZURE_TENANT_ID"] },
  client_id: { shared: ["AZURE_CLIENT_ID"] },
  client_secret: { shared: ["AZURE_CLIENT_SECRET"] },
  cert_path: { shared: ["AZURE_CLIENT_CERTIFICATE_PATH"] },
  cert_password: { shared: ["AZURE_CLIENT_CERTIFICATE_PASSWORD"] },
};

export class AzureVault implements CloudVault {
  /** The URL of the vault's secrets. */
  readonly #secrets: string;
  readonly #api: VaultApi;

  constructor(access: VaultAccess) {
    const { endpoint, environment, authorityHost } = access;
    this.#secrets = `${trimEnd(serverUrl(endpoint, { field: "endpoint" }).href, "/")}/secrets`;
    const cloud = azureCloud(environment || undefined);
    const authority = serverUrl(authorityHost || cloud.authority, { field: "authority_host" }).href;
    const parts = {
      ...cloud,
      authority,
      settings: new LinkSettings(access),
      clock: nodeClock,
      client: new JsonClient(vaultHttp),
    };
    this.#api = new VaultApi({
      name: "Azure Key Vault",
      ...bearer(new AccessTokens(nodeClock, (signal) => requestAzureToken(parts, signal))),
      codeOf(json) {
        const { code, innererror } = objectOf(json["error"]);
        return code === ABSENT ? code : (objectOf(innererror)["code"] ?? code);
      },
    });
  }

  list(prefix: string, signal: AbortSignal): Promise<readonly Listed[]> {
    const settledSeconds = nodeClock.wallMs() / 1000 - SETTLED_SECONDS;
    return this.#pages("", signal, (secret) => {
      const name = this.#idOf(secret);
      const { updated, enabled } = objectOf(secret["attributes"]);
      const stamp = Number(updated) < settledSeconds ? JSON.stringify([updated, enabled]) : undefined;
      return name.toLowerCase().startsWith(prefix.toLowerCase()) ? [{ name, stamp }] : [];
    });
  }

  async read(name: string, signal: AbortSignal): Promise<SecretValue | undefined> {
    const answer = await this.#api.send(this.#call("GET", pathOf(name)), signal);
    if (answer.code === ABSENT || answer.code === DISABLED) return undefined;
    const secret = this.#api.bodyOf(answer);
    return { version: this.#idOf(secret), bytes: Buffer.from(this.#api.text(secret["value"])) };
  }

  /** Tags belong to versions. A disabled version cannot be read, but it is listed. */
  async describe(name: string, signal: AbortSignal): Promise<Described | undefined> {
    const answer = await this.#api.send(this.#call("GET", pathOf(name)), signal);
    if (answer.code === ABSENT) return undefined;
    const { tags, contentType } =
      answer.code === DISABLED ? await this.#newestDisabled(name, signal) : this.#api.bodyOf(answer);
    return { owner: textOf(objectOf(tags)[OWNER_TAG]) || undefined, kept: { tags, contentType } };
  }

  async write(name: string, { bytes, owner, existing }: SecretChange, signal: AbortSignal): Promise<string> {
    if (!isUtf8(bytes)) throw new VaultError("secret", "Azure Key Vault holds no binary values");
    const secret = { ...(existing?.kept ?? { tags: { [OWNER_TAG]: owner } }), value: Buffer.from(bytes).toString() };
    return this.#idOf(await this.#api.require(this.#call("PUT", pathOf(name), secret), signal));
  }

  /** A deleted secret would block its name until it is purged, so its version is disabled. */
  async retire(name: string, version: string, signal: AbortSignal): Promise<void> {
    await this.#api.require(
      this.#call("PATCH", pathOf(name) + pathOf(version), { attributes: { enabled: false } }),
      signal,
    );
  }

  async #newestDisabled(name: string, signal: AbortSignal): Promise<Json> {
    const attribute = (version: Json, key: string): unknown => objectOf(version["attributes"])[key];
    const versions = await this.#pages(`${pathOf(name)}/versions`, signal, (each) =>
      attribute(each, "enabled") ? [] : [each],
    );
    return versions.toSorted((a, b) => Number(attribute(a, "created")) - Number(attribute(b, "created"))).at(-1) ?? {};
  }

  #pages<T>(path: string, signal: AbortSignal, take: (item: Json) => readonly T[]): Promise<readonly T[]> {
    const first = this.#call("GET", path).url;
    first.searchParams.set("maxresults", "25");
    return allPages(async (nextLink) => {
      const url = nextLink === "" ? first : URL.parse(nextLink);
      // The token must not follow a link to another server.
      if (url?.origin !== first.origin)
        throw new VaultError("vault", "the listing continues at another address than the endpoint");
      const page = await this.#api.require({ method: "GET", url }, signal);
      return { items: objectsOf(page["value"]).flatMap(take), next: page["nextLink"] };
    });
  }

  #call(method: Call["method"], path: string, body?: object): Call {
    return {
      method,
      url: new URL(`${this.#secrets}${path}?api-version=${API_VERSION}`),
      body: body && JSON.stringify(body),
    };
  }

  #idOf({ id }: Json): string {
    return this.#api.text(id).split("/").at(-1) ?? "";
  }
}

function pathOf(segment: string): string {
  return `/${encodeURIComponent(segment)}`;
}

/** A client wrote these settings, so `file://` and `env://` in them are plain text. */
class LinkSettings extends KeyServiceSettings {
  readonly #given: Readonly<Record<string, string>>;

  constructor({ tenantId, clientId, secret, usesNode }: VaultAccess) {
    const environment = usesNode ? process.env : {};
    super(withEnvironment({}, NODE_VARIABLES, { environment, sole: true }), environment);
    this.#given = {
      tenant_id: tenantId,
      client_id: clientId,
      client_secret: secret,
      auth_method: usesNode ? "" : "client_secret",
    };
  }

  override bytes(key: string): Buffer | undefined {
    const given = this.#given[key];
    return given ? Buffer.from(given) : super.bytes(key);
  }
}
