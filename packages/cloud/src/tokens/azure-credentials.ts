/**
 * Access tokens of Azure: with a client secret, a client certificate, the token that Kubernetes gives a pod (workload
 * identity), or a managed identity.
 */

import { type Clock, trimEnd } from "@strongroom/runtime";
import { type AccessToken, readTokenResponse } from "./access-token.ts";
import { certificateAssertion } from "./certificate-assertion.ts";
import { KeyServiceError } from "./errors.ts";
import type { JsonClient } from "./json-client.ts";
import { KeyServiceSettings, withEnvironment } from "./key-service-settings.ts";
import { requestManagedToken } from "./managed-identity.ts";

const METHODS = ["client_secret", "certificate", "workload_identity", "managed_identity"] as const;
/** Values of `auth_method` that leave the choice to the settings that are present. */
const AUTOMATIC: readonly string[] = ["automatic", "default", "environment"];
const TOKEN_FILE = "AZURE_FEDERATED_TOKEN_FILE";

const NODE_VARIABLES = {
  tenant_id: { shared: ["AZURE_TENANT_ID"] },
  client_id: { shared: ["AZURE_CLIENT_ID"] },
  client_secret: { shared: ["AZURE_CLIENT_SECRET"] },
  cert_path: { shared: ["AZURE_CLIENT_CERTIFICATE_PATH"] },
  cert_password: { shared: ["AZURE_CLIENT_CERTIFICATE_PASSWORD"] },
};

interface MountCredentials {
  readonly tenantId: string;
  readonly clientId: string;
  readonly secret: string;
  /** The node's environment supplies what is empty. */
  readonly usesNode: boolean;
}

/** The credentials of a mount or a link. A client wrote them, so `file://` and `env://` in them are plain text. */
export class AzureMountSettings extends KeyServiceSettings {
  readonly #given: Readonly<Record<string, string>>;

  constructor({ tenantId, clientId, secret, usesNode }: MountCredentials) {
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

export interface AzureCredentialsParts {
  readonly settings: KeyServiceSettings;
  readonly clock: Clock;
  readonly client: JsonClient;
  readonly authority: string;
  /** The domain of the service that the token is for. */
  readonly resource: string;
}

/** Requests an access token with the configured credentials. Throws `KeyServiceError` if it gets none. */
export async function requestAzureToken(parts: AzureCredentialsParts, signal: AbortSignal): Promise<AccessToken> {
  const { settings, clock, client, authority, resource } = parts;
  const method = methodOf(settings);
  if (method === "managed_identity") return requestManagedToken({ settings, resource }, signal);
  const host = trimEnd(settings.environment["AZURE_AUTHORITY_HOST"] || authority, "/");
  const url = `${host}/${encodeURIComponent(settings.required("tenant_id"))}/oauth2/v2.0/token`;
  const proof =
    method === "client_secret"
      ? { client_secret: settings.required("client_secret") }
      : {
          client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
          client_assertion:
            method === "certificate" ? certificateAssertion(settings, url, clock.wallMs()) : federatedToken(settings),
        };
  const form = {
    grant_type: "client_credentials",
    client_id: settings.required("client_id"),
    scope: `https://${resource}/.default`,
    ...proof,
  };
  return readTokenResponse(await client.send({ method: "POST", url, body: new URLSearchParams(form) }, signal));
}

function methodOf(settings: KeyServiceSettings): (typeof METHODS)[number] {
  const given = settings.text("auth_method")?.toLowerCase() ?? "automatic";
  const named = METHODS.find((method) => method === given);
  if (named !== undefined) return named;
  if (!AUTOMATIC.includes(given))
    throw new KeyServiceError("misconfigured", `auth_method must be one of ${[...METHODS, ...AUTOMATIC].join(", ")}`);
  if (settings.text("client_secret") !== undefined) return "client_secret";
  if (settings.has("cert_path") || settings.has("cert_bytes")) return "certificate";
  return settings.environment[TOKEN_FILE] ? "workload_identity" : "managed_identity";
}

function federatedToken(settings: KeyServiceSettings): string {
  const file = settings.environment[TOKEN_FILE];
  if (!file) throw new KeyServiceError("misconfigured", `${TOKEN_FILE} is not set`);
  return settings.file(file, TOKEN_FILE).toString("utf8").trim();
}
