/** The API server of Kubernetes. */
export type { ApiCall, ApiServer } from "./api-server.ts";
export { apiFailure, apiRequest, callApi, checkCaCert, hostUrl, KubernetesError } from "./api-server.ts";
export type { KubernetesConnection } from "./connection.ts";
export { apiServerOf, POD_FOLDER } from "./connection.ts";
export type { LabelSelector } from "./label-selector.ts";
export { matchesLabels, NO_SELECTOR, parseSelector, selectsNamespace } from "./label-selector.ts";
export { isRecord, isTextList, parseManifest } from "./manifest.ts";
