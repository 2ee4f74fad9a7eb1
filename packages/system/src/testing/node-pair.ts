/** Two nodes with one shared state, a leader and a follower, for operations that must work on either. */
import type { BackendFactory } from "@strongroom/logical";
import { TestNode, type TestNodeOptions } from "./test-node.ts";

export const ROLES = ["leader", "follower"] as const;
export type Role = (typeof ROLES)[number];

export interface NodePair {
  /** The node with the requested role. */
  readonly node: TestNode;
  readonly other: TestNode;
}

/** Unsealed, and initialised by the leader, which alone runs background work. */
export async function openPair(
  role: Role,
  backends: readonly BackendFactory[],
  options: TestNodeOptions = {},
): Promise<NodePair> {
  const leader = new TestNode(backends, options);
  await leader.initialize();
  const follower = new TestNode(backends, { ...options, seed: 2, store: leader.store, background: false });
  follower.unsealKeys = leader.unsealKeys;
  follower.rootToken = leader.rootToken;
  await follower.unseal();
  return role === "leader" ? { node: leader, other: follower } : { node: follower, other: leader };
}
