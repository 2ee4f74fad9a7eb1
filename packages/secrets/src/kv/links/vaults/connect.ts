import type { CloudVault } from "./cloud-vault.ts";
import type { VaultAccess } from "./vault-access.ts";

/** Loads the client of a service. The result keeps its access token between calls, and needs no closing. */
export async function connectVault(access: VaultAccess): Promise<CloudVault> {
  switch (access.service) {
    case "aws":
      return new (await import("./aws-vault.ts")).AwsVault(access);
    case "gcp":
      return new (await import("./google-vault.ts")).GoogleVault(access);
    case "azure":
      return new (await import("./azure-vault.ts")).AzureVault(access);
  }
}
