/** A mount's credentials of Azure, and the addresses of Entra ID, Resource Manager and Graph. */
import {
  type Fields,
  invalidField,
  type PublicPart,
  publicAddress,
  type SettingsOf,
  updatedSettings,
} from "@strongroom/logical";
import { AZURE, bearer, ProviderApi, type Retries } from "@strongroom/network/provider";
import { asError } from "@strongroom/runtime";
import { azureCloud } from "../../tokens/azure-clouds.ts";
import { AzureMountSettings, requestAzureToken } from "../../tokens/azure-credentials.ts";
import type { CallingMount } from "./per-mount.ts";
import { addressChanged, checkedAddress, checkNodeCredentials } from "./provider-address.ts";

export const AZURE_FIELDS = {
  tenant_id: { type: "string", description: "The ID of the tenant in Entra ID." },
  client_id: { type: "string", description: "The client ID of the application or managed identity that calls Azure." },
  client_secret: {
    type: "string",
    secret: true,
    shownBy: "client_id",
    description: "The application's secret (default in the root namespace: the node's credentials). It is never shown.",
  },
  environment: {
    type: "string",
    choices: ["AzurePublicCloud", "AzureUSGovernmentCloud", "AzureChinaCloud"],
    meaning: "upper-case",
    description: "AzurePublicCloud (default), AzureUSGovernmentCloud or AzureChinaCloud.",
  },
  authority_host: {
    type: "string",
    secret: publicAddress as PublicPart,
    description: "The address of Entra ID, if it is not that of the environment.",
  },
  resource_manager_endpoint: {
    type: "string",
    secret: publicAddress as PublicPart,
    description: "The address of Resource Manager, if it is not that of the environment.",
  },
  graph_endpoint: {
    type: "string",
    secret: publicAddress as PublicPart,
    description: "The address of Graph, if it is not that of the environment.",
  },
} as const;

export type AzureAccess = SettingsOf<typeof AZURE_FIELDS>;

const ADDRESS_FIELDS = {
  authority: "authority_host",
  management: "resource_manager_endpoint",
  graph: "graph_endpoint",
} as const;

/** `before` with the fields of the request. Throws `LogicalError`. */
export function changedAzureAccess(before: AzureAccess | undefined, fields: Fields<typeof AZURE_FIELDS>): AzureAccess {
  const access = updatedSettings(AZURE_FIELDS, before, fields);
  try {
    azureCloud(access.environment || undefined);
  } catch (error) {
    throw invalidField(asError(error).message);
  }
  // The tenant becomes a segment of a URL.
  if (/[/\\?#%]|^\./.test(access.tenant_id)) tenantOf(access);
  const keepsSecret = access.client_secret !== "" && !fields.has("client_secret");
  for (const field of Object.values(ADDRESS_FIELDS).filter((name) => access[name] !== "")) {
    checkedAddress(access[field], field);
    if (keepsSecret && access[field] !== before?.[field]) throw addressChanged("client_secret");
  }
  return access;
}

export function tenantOf({ tenant_id }: AzureAccess): string {
  if (/^(?:\w[\w.-]*)?$/.test(tenant_id)) return tenant_id;
  throw invalidField("tenant_id must be an ID or a domain name");
}

/** Returns the address of a service, without a slash at the end. */
export function azureEndpoint(access: AzureAccess, service: keyof typeof ADDRESS_FIELDS): string {
  const field = ADDRESS_FIELDS[service];
  return checkedAddress(access[field] || azureCloud(access.environment || undefined)[service], field);
}

/** Returns the client of a service. It requests a token at its first call. */
export function azureApi(
  access: AzureAccess,
  mount: CallingMount,
  service: "graph" | "management",
  retries?: Retries,
): ProviderApi {
  const cloud = azureCloud(access.environment || undefined);
  return new ProviderApi({
    ...AZURE,
    name: service === "graph" ? "Microsoft Graph" : "Azure Resource Manager",
    retries,
    credentials: bearer(async (signal, http) => {
      if (access.client_secret === "") {
        checkNodeCredentials(mount, {
          field: "client_secret",
          addresses: [azureEndpoint(access, "authority"), azureEndpoint(access, service)],
          isProvider: (host) => host === cloud[service] || `https://${host}` === cloud.authority,
        });
      }
      return azureToken(access, service)(signal, http);
    }),
  });
}

export function azureToken(access: AzureAccess, service: "graph" | "management"): Parameters<typeof bearer>[0] {
  const { client_id: clientId, client_secret: secret, environment } = access;
  const settings = new AzureMountSettings({ tenantId: tenantOf(access), clientId, secret, usesNode: secret === "" });
  const [authority, resource] = [azureEndpoint(access, "authority"), azureCloud(environment || undefined)[service]];
  return (signal, http) => requestAzureToken({ settings, authority, resource }, signal, http);
}
