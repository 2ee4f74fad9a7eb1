/** AWS Secrets Manager, Google Secret Manager and Azure Key Vault behind one interface. */
export type { CloudVault, Described, Listed, SecretValue, Session } from "./cloud-vault.ts";
export { heapBytesOf, MAX_SECRETS, VaultError } from "./cloud-vault.ts";
export { connectVault } from "./connect.ts";
export { checkAccess, NAME_RULES, VAULT_SERVICES, type VaultAccess, type VaultService } from "./vault-access.ts";
