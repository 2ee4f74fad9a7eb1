/** A proposer, an editor and an approver, for tests of what a proposer may do and learn. */
import type { Operation } from "@strongroom/logical";
import { type ClusterOptions, type MemoryCluster, openCluster } from "../memory-cluster.ts";
import type { CallOptions } from "../test-node.ts";

/**
 * Pia proposes in `secret/shop/`, and edits `secret/own/`. Ann edits all of `secret/`. Bob approves `shop/prod/`, and `shop/dev/`
 * has no approver. `seed` writes the secrets before the folder is protected.
 */
export async function proposerScene(
  seed: (world: MemoryCluster) => Promise<void>,
  options?: ClusterOptions,
): Promise<MemoryCluster> {
  const world = await openCluster(options);
  await world.write("sys/mounts/secret", { type: "kv-v2" });
  for (const name of ["pia", "ann", "bob"]) await world.person(name);
  await seed(world);
  for (const share of [
    "shop/proposer:pia",
    "own/editor:pia",
    "editor:ann",
    "shop/viewer:bob",
    "shop/prod/approver:bob",
  ])
    await world.write(`sys/shares/secret/${share}`);
  return world;
}

/** Returns the options of a person's request. `target` is a path, and may have a query. */
export function requestOf(
  world: MemoryCluster,
  person: string,
  [operation, target, body]: readonly [Operation, string, object?],
): [Operation, string, CallOptions] {
  const [path = "", search] = target.split("?");
  const pairs = Map.groupBy(new URLSearchParams(search), ([name]) => name);
  const query = new Map([...pairs].map(([name, all]) => [name, all.map(([, value]) => value)]));
  const type = operation === "patch" && { contentType: "application/merge-patch+json" };
  return [operation, path, { token: world.tokenOf(person), query, body, ...type }];
}
