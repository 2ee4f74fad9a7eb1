/** The APIs of Google Cloud, Azure and other providers, as engines and auth methods configure and call them. */
export type { AzureAccess } from "./azure-access.ts";
export { AZURE_FIELDS, azureApi, azureEndpoint, changedAzureAccess, tenantOf } from "./azure-access.ts";
export {
  changedGoogleAccess,
  GOOGLE_FIELDS,
  type GoogleAccess,
  googleApi,
  googleEndpoint,
  googleWarnings,
} from "./google-access.ts";
export { PerMount } from "./per-mount.ts";
export { addressChanged, checkedAddress } from "./provider-address.ts";
export { keyFileOf, serviceAccountOf } from "./service-account.ts";
