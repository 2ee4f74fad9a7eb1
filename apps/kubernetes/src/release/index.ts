/** A release of the Helm chart, for the commands that an operator runs on it. */
export { findAccess } from "../cluster/access.ts";
export { planRenewal } from "./certificates.ts";
export { deletePod, discardClaim } from "./claims.ts";
export { DATA_DIRECTORY, OfflinePod } from "./offline-pod.ts";
export { requirePermissions } from "./permissions.ts";
export type { Tunnel } from "./pod-streams.ts";
export { API_PORT, Release } from "./release.ts";
export { isReady, whyNotRunning } from "./workloads.ts";
