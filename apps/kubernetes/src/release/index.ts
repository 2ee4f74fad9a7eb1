/** A release of the Helm chart, for the commands that an operator runs on it. */
export { KubernetesError } from "@strongroom/cloud/kubernetes";
export { findAccess } from "../cluster/access.ts";
export { ensureCertificate } from "./authority.ts";
export { planRenewal } from "./certificates.ts";
export { discardClaim, endPod } from "./claims.ts";
export { endEarlierStop, ensureGate, hasGate } from "./gate.ts";
export { DATA_DIRECTORY, OfflinePod } from "./offline-pod.ts";
export { requirePermissions } from "./permissions.ts";
export type { Tunnel } from "./pod-streams.ts";
export { API_PORT, CLAIM_MARKS, Release } from "./release.ts";
export { fillCopy, trustSecretOf } from "./trust.ts";
export { ownFilesOf, readRecoveryKey, removeFile } from "./volume-files.ts";
export { isReady, whyNotRunning } from "./workloads.ts";
