/** What only engines and auth methods use: fields, rows, endpoints and jobs. */

export { awsRootRotation } from "./aws-root-key.ts";
export {
  CONNECTION_FIELDS,
  changedConnection,
  changedFallback,
  connectionBody,
  connectionFor,
  connectionForClient,
  connectionWarnings,
  FALLBACK_FIELDS,
} from "./aws-settings.ts";
export { type Assignment, AzureAssignments } from "./azure-assignments.ts";
export {
  type AzureApplication,
  AzureDirectory,
  applicationOf,
  awaitPassword,
  azureRootRotation,
  ROOT_PASSWORD_SECONDS,
} from "./azure-directory.ts";
export { AWS_FEDERATION_FIELDS, FEDERATION_FIELDS, GOOGLE_FEDERATION_FIELDS } from "./federation-fields.ts";
export { type GoogleAccount, GoogleAccounts, googleRootRotation } from "./google-accounts.ts";
export { GooglePolicies, parseResource } from "./google-policies.ts";
export { awaitAccessKey, changeIam, createAccessKey, deleteAccessKeys, type IamReader, readIam } from "./iam-calls.ts";
export { API_SERVER_CA, callApi, changeObject, checkApiServer, selectsNamespace } from "./kubernetes-calls.ts";
export { apiServerOf, type KubernetesConnection } from "./kubernetes-connection.ts";
export { accepted, boundedWork, CLAIM_MS, newMark, WORK_MS, type Work, whenAccepted } from "./provider-calls.ts";
export type { RotationState } from "./root-rotation.ts";
