/** Access tokens of Google Cloud and Azure, and the client for the JSON APIs that take them. */
export { AccessTokens } from "./access-token.ts";
export { azureCloud } from "./azure-clouds.ts";
export { requestAzureToken } from "./azure-credentials.ts";
export { requestGoogleToken } from "./google-credentials.ts";
export { JsonClient, type JsonResponse, problemOf } from "./json-client.ts";
