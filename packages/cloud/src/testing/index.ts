export { startApi, type TestRequest, type TestResponse } from "./api-server.ts";
export { AzureServer } from "./azure-server.ts";
export { AzureTenant, azureFailure } from "./azure-tenant.ts";
export { GithubServer } from "./github-server.ts";
export { GoogleCloud, googleFailure } from "./google-cloud.ts";
export { GoogleServer } from "./google-server.ts";
export { OktaServer } from "./okta-server.ts";
export type { ProviderServer } from "./provider-server.ts";
export type { VaultServer } from "./vault-server.ts";
