/** The custodians of the namespace `a/`, whose seal has three shares and a threshold of two. It begins unsealed. */

import { nodeTimers } from "@strongroom/runtime/node";
import type { MemoryCluster } from "./memory-cluster.ts";
import { addTenant, tenantScene } from "./scenes/tenants.ts";
import { bodyOf } from "./test-node.ts";

export class SealedNamespace {
  readonly world: MemoryCluster;
  shares: readonly string[] = [];
  /** The token of the namespace's administrator. */
  alice = "";

  private constructor(world: MemoryCluster) {
    this.world = world;
  }

  static async open(): Promise<SealedNamespace> {
    const seals = new SealedNamespace(await tenantScene());
    seals.shares = await seals.create("sys/namespaces/a");
    await seals.unseal();
    seals.alice = await addTenant(seals.world, "a/");
    await seals.world.write("a/secret/x", { value: "tenant's secret" });
    return seals;
  }

  /** Returns the shares of a new namespace. */
  async create(endpoint: string): Promise<readonly string[]> {
    const seal = 'seal "shamir" { shares = 3, threshold = 2 }';
    return (await this.world.write(endpoint, { seal }))["key_shares"] as string[];
  }

  /** Submits one share to each worker, and returns the status. */
  async unseal(shares: readonly string[] = this.shares, endpoint = "sys/namespaces/a"): Promise<unknown> {
    await this.world.write(`${endpoint}/unseal`, { key: shares[0] });
    return bodyOf(await this.world.other.call("update", `${endpoint}/unseal`, { body: { key: shares[1] } }));
  }

  /** Also lets the workers wipe the key. */
  async seal(): Promise<void> {
    await this.world.write("sys/namespaces/a/seal");
    await this.pass(1_000);
  }

  /** Lets time pass, and the calls between workers finish. */
  async pass(ms: number): Promise<void> {
    this.world.time.advance(ms);
    await new Promise<void>((resolve) => nodeTimers.immediate(resolve));
  }
}
