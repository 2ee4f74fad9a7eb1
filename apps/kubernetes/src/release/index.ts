/** A release of the Helm chart, for the commands that an operator runs on it. */
export { KubernetesError } from "@strongroom/cloud/kubernetes";
export { findAccess } from "../cluster/access.ts";
export { ensureCertificate, renewIfDue } from "./authority.ts";
export { planRenewal } from "./certificates.ts";
export { growClaim, isSmaller } from "./claim-growth.ts";
export { deletePod, discardClaim, endPod } from "./claims.ts";
export { DATA_DIRECTORY, OfflinePod } from "./offline-pod.ts";
export { requirePermissions } from "./permissions.ts";
export type { Tunnel } from "./pod-streams.ts";
export { protectData } from "./protection.ts";
export { API_PORT, CLAIM_MARKS, Release } from "./release.ts";
export { hasVolumes, swapStatefulSet, swapStateOf } from "./stateful-set-swap.ts";
export { fillCopy, trustSecretOf } from "./trust.ts";
export { ownFilesOf, readRecoveryKey, removeFile } from "./volume-files.ts";
export { bytesOf, claimTemplateOf, parseVolumeValues, type VolumeValues, withVolumes } from "./volume-values.ts";
export { isOutdated, isReady, type LivePod, type StatefulSet, whyNotRunning } from "./workloads.ts";
