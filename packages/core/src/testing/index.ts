/** An in-memory core, for tests of the request path and of the listeners. */
export { echoEngine } from "./echo-engine.ts";
export { type CopyOptions, fillCopies } from "./fill-copies.ts";
export { fillIdentities, type IdentityFillOptions } from "./fill-identities.ts";
export type { FillOptions } from "./fill-leases.ts";
export { fillLeases, fillLog } from "./fill-leases.ts";
export { SingleNodeGate } from "./single-node-gate.ts";
export { bodyOf, TestClusterView, TestNode } from "./test-node.ts";
