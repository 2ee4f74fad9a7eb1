/** The clouds of Azure, by the names that its tools and libraries use. */
import { KeyServiceError } from "./errors.ts";

export interface AzureCloud {
  /** Issues access tokens. */
  readonly authority: string;
  /** Domain of key vaults. */
  readonly resource: string;
  /** Host of Resource Manager. */
  readonly management: string;
  /** Host of Graph. */
  readonly graph: string;
}

const PUBLIC = {
  authority: "https://login.microsoftonline.com",
  resource: "vault.azure.net",
  management: "management.azure.com",
  graph: "graph.microsoft.com",
};
const US_GOVERNMENT = {
  authority: "https://login.microsoftonline.us",
  resource: "vault.usgovcloudapi.net",
  management: "management.usgovcloudapi.net",
  graph: "graph.microsoft.us",
};
const CHINA = {
  authority: "https://login.chinacloudapi.cn",
  resource: "vault.azure.cn",
  management: "management.chinacloudapi.cn",
  graph: "microsoftgraph.chinacloudapi.cn",
};

const CLOUDS: ReadonlyMap<string, AzureCloud> = new Map([
  ["AZURECLOUD", PUBLIC],
  ["AZUREPUBLICCLOUD", PUBLIC],
  ["AZUREUSGOVERNMENT", US_GOVERNMENT],
  ["AZUREUSGOVERNMENTCLOUD", US_GOVERNMENT],
  ["AZURECHINACLOUD", CHINA],
]);

/**
 * Returns the addresses of an Azure cloud. Throws `KeyServiceError` for an unknown name. Without a name it is the
 * public cloud.
 */
export function azureCloud(name = "AzurePublicCloud"): AzureCloud {
  const cloud = CLOUDS.get(name.toUpperCase());
  if (cloud !== undefined) return cloud;
  const known = "AzurePublicCloud, AzureUSGovernmentCloud and AzureChinaCloud";
  throw new KeyServiceError("misconfigured", `environment ${JSON.stringify(name)} is not known; there are ${known}`);
}
