/** An in-memory core, for tests of the request path and of the listeners. */

export type { BarrierViews } from "@strongroom/core/common";
export { hasNarrowEpochs, NARROW_EPOCHS, StateCache } from "@strongroom/core/common";
export { PolicyStore } from "@strongroom/core/policies";
export { withoutMount } from "../mounts/mount-change.ts";
export { setClusterVersion } from "./cluster-version.ts";
export { echoEngine } from "./echo-engine.ts";
export { type CopyOptions, fillCopies } from "./fill-copies.ts";
export type { FillOptions } from "./fill-leases.ts";
export { fillLeases, fillLog } from "./fill-leases.ts";
export { IdentityWorld, PLAIN_KDF } from "./identity-world.ts";
export { leaseEngine, OutsideWorld } from "./lease-engine.ts";
export { LeaseWorld } from "./lease-world.ts";
export { longForm, MoveWorld, oldId } from "./move-world.ts";
export { openPair, ROLES, type Role } from "./node-pair.ts";
export { SealWorld } from "./seal-world.ts";
export { SingleNodeGate } from "./single-node-gate.ts";
export { type Message, StreamWorld } from "./stream-world.ts";
export { TenantWorld } from "./tenant-world.ts";
export {
  authOf,
  bodyOf,
  type CallOptions,
  TestClusterView,
  TestNode,
  type TestNodeOptions,
  wrapOf,
} from "./test-node.ts";
export { TestWorkerCalls } from "./test-worker-calls.ts";
export { TokenWorld } from "./token-world.ts";
export { wireCode } from "./wire-code.ts";
