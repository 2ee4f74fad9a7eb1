/** What only engines and auth methods use: fields, rows, endpoints and jobs. */
export {
  CONNECTION_FIELDS,
  type ConnectionRows,
  changedConnection,
  connectionBody,
  connectionFor,
} from "./aws-settings.ts";
export { pathRotateRoot, rotationRecovery } from "./key-rotation.ts";
export { callApi, checkCaCert, selectsNamespace } from "./kubernetes-calls.ts";
export { apiServerOf, type KubernetesConnection } from "./kubernetes-connection.ts";
