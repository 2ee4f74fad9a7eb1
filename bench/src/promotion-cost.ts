/** The promotion that `move-cost` measures: the whole command, with its plan, against a listener in the same thread. */
import { serveNode } from "@strongroom/api/testing";
import { run } from "@strongroom/cli/testing";
import type { MemoryCluster } from "@strongroom/system/testing";

/** Each secret of the destination lacks one key. */
export async function promotionScene(
  cluster: MemoryCluster,
  folder: string,
  count: number,
): Promise<() => Promise<void>> {
  for (let i = 0; i < count; i++) {
    await cluster.put(`${folder}/staging/${i}`, { [`PASSWORD_${i}`]: "test", [`POOL_${i}`]: "20" });
    await cluster.put(`${folder}/prod/${i}`, { [`PASSWORD_${i}`]: "live" });
  }
  const server = await serveNode(cluster.node);
  const environment = { VAULT_ADDR: `http://127.0.0.1:${server.port}`, VAULT_TOKEN: cluster.node.rootToken };
  const words = ["kv", "promote", "-yes", "-missing", `secret/${folder}/staging/`, `secret/${folder}/prod/`];
  return async () => {
    const { out, err } = await run(words, { environment });
    await cluster.time.advanceUntil(server.close());
    if (!out.includes(`Promoted ${count} keys`)) throw new Error(`the promotion has failed: ${err}`);
  };
}
