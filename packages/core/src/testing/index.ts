/** An in-memory core, for tests of the request path and of the listeners. */

export { hasNarrowEpochs, NARROW_EPOCHS } from "../common/epochs.ts";
export type { BarrierViews } from "../common/system-scope.ts";
export { PolicyStore } from "../policies/policy-store.ts";
export { setClusterVersion } from "./cluster-version.ts";
export { echoEngine } from "./echo-engine.ts";
export { type CopyOptions, fillCopies } from "./fill-copies.ts";
export { fillIdentities, type IdentityFillOptions } from "./fill-identities.ts";
export type { FillOptions } from "./fill-leases.ts";
export { fillLeases, fillLog } from "./fill-leases.ts";
export { openPair, ROLES, type Role } from "./node-pair.ts";
export { SingleNodeGate } from "./single-node-gate.ts";
export { authOf, bodyOf, type CallOptions, TestClusterView, TestNode } from "./test-node.ts";
export { TokenWorld } from "./token-world.ts";
export { wireCode } from "./wire-code.ts";
