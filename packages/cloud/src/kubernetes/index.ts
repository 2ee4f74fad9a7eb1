/** The API server of Kubernetes. */
export { type ApiCall, type ApiServer, apiFailure, apiRequest, KubernetesError, POD_FOLDER } from "./api-server.ts";
export { type LabelSelector, matchesLabels, NO_SELECTOR, parseSelector } from "./label-selector.ts";
export { isRecord, isTextList, parseManifest } from "./manifest.ts";
