/** An in-memory core, for tests of the request path and of the listeners. */

export type { BarrierViews } from "@strongroom/core/common";
export { StateCache } from "@strongroom/core/common";
export { PolicyStore } from "@strongroom/core/policies";
export { withoutMount } from "../common/mount-change.ts";
export { PROGRESS_UUID } from "../migrations/progress-rows.ts";
export { echoEngine } from "./echo-engine.ts";
export { type CopyOptions, fillCopies } from "./fill-copies.ts";
export type { FillOptions } from "./fill-leases.ts";
export { fillLeases, fillLog } from "./fill-leases.ts";
export { ImportClient, longForm, oldId } from "./import-client.ts";
export { leaseEngine, OutsideWorld } from "./lease-engine.ts";
export { LeaseParts } from "./lease-parts.ts";
export { memoryBackups } from "./memory-backups.ts";
export {
  type ClusterOptions,
  type Grants,
  MemoryCluster,
  openCluster,
  PLAIN_KDF,
  ROLES,
  type Role,
} from "./memory-cluster.ts";
export { changeRows, rewriteRow } from "./mount-rows.ts";
export { storedWithout } from "./old-rows.ts";
export { firstAliasId, identityScene } from "./scenes/identities.ts";
export { clientToken, streamScene } from "./scenes/streams.ts";
export { addTenant, sweepTenants, tenantLease, tenantScene } from "./scenes/tenants.ts";
export { rowCensus, sweepTokens, tokenScene, tokenWorks } from "./scenes/tokens.ts";
export { emptyTrash, settle } from "./scenes/trash.ts";
export { SealedNamespace } from "./sealed-namespace.ts";
export { SingleNodeGate } from "./single-node-gate.ts";
export type { Message } from "./stream-client.ts";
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
export { forgetJobIndex, forgetMigrations } from "./unmigrated.ts";
export { wireCode } from "./wire-code.ts";
