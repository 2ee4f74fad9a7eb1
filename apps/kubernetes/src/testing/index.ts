/** The helpers and internals that the tests under `test/` and the benchmarks use. */

export { type KubeSecret, SECRETS } from "../cluster/objects.ts";
export { ControlPlane } from "./control-plane.ts";
export { CONTROLLER_ACCOUNT, ControllerProcess, installController } from "./controller-process.ts";
export { MemoryApi, objectOf } from "./memory-api.ts";
export { runScript, servePods } from "./pod-server.ts";
export { Tenant, trustCluster, type Vault, vaultOf } from "./tenant.ts";
