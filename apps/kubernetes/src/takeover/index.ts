/** The commands that prepare a takeover: `check`, `adopt` and `crds -installable`. */
export { findAccess } from "../cluster/access.ts";
export { KubeApi } from "../cluster/kube-api.ts";
export { type Adopted, adopt } from "./adopt.ts";
export { check, type Report } from "./check.ts";
export { createDefinition, installableDefinitions } from "./installed-definitions.ts";
export { readCluster } from "./read-cluster.ts";
export { readManifests } from "./read-manifests.ts";
export type { Scope } from "./rehearsal.ts";
