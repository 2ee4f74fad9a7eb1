/** Access tokens of Google Cloud and Azure, and the client for the JSON APIs that take them. */
export { serverUrl } from "../server-url.ts";
export { AccessTokens } from "./access-token.ts";
export { azureCloud } from "./azure-clouds.ts";
export { AzureMountSettings, requestAzureToken } from "./azure-credentials.ts";
export { googleNodeSettings, googleTokenFrom, requestGoogleToken } from "./google-credentials.ts";
export { JsonClient, type JsonResponse, parseObject, problemOf } from "./json-client.ts";
