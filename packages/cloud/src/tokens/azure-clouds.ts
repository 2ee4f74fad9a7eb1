/** The clouds of Azure, by the names that its tools and libraries use. */
import { KeyServiceError } from "./errors.ts";

export interface AzureCloud {
  /** Issues access tokens. */
  readonly authority: string;
  /** Domain of key vaults. */
  readonly resource: string;
}

const PUBLIC = { authority: "https://login.microsoftonline.com", resource: "vault.azure.net" };
const US_GOVERNMENT = { authority: "https://login.microsoftonline.us", resource: "vault.usgovcloudapi.net" };
const CHINA = { authority: "https://login.chinacloudapi.cn", resource: "vault.azure.cn" };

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
