/** Access tokens of a managed identity: that of a virtual machine, of App Service and Container Apps, or of Azure Arc. */
import { dirname, extname } from "node:path";
import { type AccessToken, readTokenResponse } from "./access-token.ts";
import { KeyServiceError } from "./errors.ts";
import type { KeyServiceSettings } from "./key-service-settings.ts";
import { requestMetadata, requestMetadataToken } from "./metadata.ts";

const METADATA_HOST = "http://169.254.169.254";
const ARC_KEY_DIRECTORY = "/var/opt/azcmagent/tokens";

interface ManagedIdentityParts {
  readonly settings: KeyServiceSettings;
  /** The domain of the service that the token is for. */
  readonly resource: string;
  /** The only directory from which the agent of Azure Arc may request a file. */
  readonly arcKeyDirectory?: string;
}

/** The variables that choose and move the endpoint are those of Azure's libraries. Throws `KeyServiceError`. */
export async function requestManagedToken(parts: ManagedIdentityParts, signal: AbortSignal): Promise<AccessToken> {
  const { settings, resource } = parts;
  const { IDENTITY_ENDPOINT: endpoint, IDENTITY_HEADER: secret, IDENTITY_SERVER_THUMBPRINT } = settings.environment;
  const url = (base: string, version: string, identity: Readonly<Record<string, string>>): string =>
    `${base}?${new URLSearchParams({ "api-version": version, resource: `https://${resource}`, ...identity }).toString()}`;
  if (!endpoint) {
    const host = settings.environment["AZURE_POD_IDENTITY_AUTHORITY_HOST"] || METADATA_HOST;
    const base = new URL("/metadata/identity/oauth2/token", host).href;
    const identity = assignedIdentity(settings, "msi_res_id");
    return requestMetadataToken(url(base, "2018-02-01", identity), { Metadata: "true" }, signal);
  }
  if (IDENTITY_SERVER_THUMBPRINT)
    throw new KeyServiceError("misconfigured", "the managed identity of Service Fabric is not supported");
  // A machine of Azure Arc has only its system-assigned identity.
  if (!secret) return requestArcToken(parts, url(endpoint, "2020-06-01", {}), signal);
  const identity = assignedIdentity(settings, "mi_res_id");
  return requestMetadataToken(url(endpoint, "2019-08-01", identity), { "X-IDENTITY-HEADER": secret }, signal);
}

/** The parameter that selects a user-assigned identity. The endpoints differ in its name for a resource id. */
function assignedIdentity(settings: KeyServiceSettings, resourceParameter: string): Readonly<Record<string, string>> {
  const kind = settings.text("managed_id_kind")?.toLowerCase() ?? (settings.has("resource_id") ? "resource_id" : "");
  if (kind === "resource_id") return { [resourceParameter]: settings.required("resource_id") };
  if (kind !== "client_id" && kind !== "")
    throw new KeyServiceError("misconfigured", "managed_id_kind must be CLIENT_ID or RESOURCE_ID");
  const clientId = settings.text("client_id");
  return clientId === undefined ? {} : { client_id: clientId };
}

/** The agent first answers with the name of a file, whose content proves that this process may use the identity. */
async function requestArcToken(
  { settings, arcKeyDirectory = ARC_KEY_DIRECTORY }: ManagedIdentityParts,
  url: string,
  signal: AbortSignal,
): Promise<AccessToken> {
  const challenge = await requestMetadata(url, { Metadata: "true" }, signal);
  const [, file] = /^Basic realm=(.+)$/i.exec(String(challenge.headers["www-authenticate"])) ?? [];
  if (challenge.status !== 401 || file === undefined) return readTokenResponse(challenge);
  // Any local process could listen on the agent's port, and must not get other files of this node.
  if (dirname(file) !== arcKeyDirectory || extname(file) !== ".key")
    throw new KeyServiceError("denied", `the agent of Azure Arc requested a file that is no key in ${arcKeyDirectory}`);
  const proof = settings.file(file, "the key of Azure Arc").toString("utf8").trim();
  return requestMetadataToken(url, { Metadata: "true", Authorization: `Basic ${proof}` }, signal);
}
