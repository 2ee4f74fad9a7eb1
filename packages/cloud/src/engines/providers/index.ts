/** The APIs of Google Cloud, Azure and other providers, as engines and auth methods configure and call them. */
export { AZURE_FIELDS, type AzureAccess, azureApi, azureEndpoint, changedAzureAccess } from "./azure-access.ts";
export {
  changedGoogleAccess,
  GOOGLE_FIELDS,
  type GoogleAccess,
  googleApi,
  googleEndpoint,
  serviceAccountOf,
} from "./google-access.ts";
export { type Json, objectOf, objectsOf, textOf } from "./json-members.ts";
export { PerMount } from "./per-mount.ts";
export { addressChanged, checkedAddress } from "./provider-address.ts";
export { type ProviderAnswer, ProviderApi } from "./provider-api.ts";
export { allPages, linkedPage, queryOf } from "./provider-pages.ts";
