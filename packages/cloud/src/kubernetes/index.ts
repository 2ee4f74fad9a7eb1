/** The API server of Kubernetes. */
export type { ApiCall, ApiServer } from "./api-server.ts";
export { apiFailure, apiRequest, KubernetesError, POD_FOLDER } from "./api-server.ts";
export type { LabelSelector } from "./label-selector.ts";
export { matchesLabels, NO_SELECTOR, parseSelector } from "./label-selector.ts";
export { isRecord, isTextList, parseManifest } from "./manifest.ts";
