/** A mount of a cloud's engine, with the cloud's test server behind a proxy that can kill the node. */
import { CLAIM_MS } from "@strongroom/cloud/engines";
import type { AzureGraph, GoogleIam } from "@strongroom/cloud/testing";
import type { BackendFactory } from "@strongroom/logical";
import { afterEach, beforeEach, expect, onTestFinished } from "vitest";
import { EffectMount } from "./effect-mount.ts";
import { FastTime } from "./faults/fast-time.ts";
import { MortalNode } from "./mortal-node.ts";

export class CloudWorld<Cloud extends AzureGraph | GoogleIam> {
  cloud: Cloud;
  mount: EffectMount;
  readonly #node: MortalNode;

  /** Call it at the top of a test file. Each test gets a new cloud and a configured mount. */
  constructor(factory: BackendFactory, newCloud: () => Cloud) {
    const system = { port: 0 };
    let proxyPort = 0;
    this.#node = new MortalNode(system, /^(?:GET|POST|PUT|PATCH|DELETE) \//);
    [this.cloud, this.mount] = [newCloud(), new EffectMount(factory)];
    beforeEach(async () => {
      [this.cloud, this.mount] = [newCloud(), new EffectMount(factory)];
      await this.cloud.listen();
      system.port = Number(new URL(this.cloud.url).port);
      proxyPort ||= await this.#node.listen();
      this.cloud.url = `http://127.0.0.1:${proxyPort}`;
      this.mount.beforeCommit = this.#node.step;
      await this.must("POST config", this.cloud.fields());
    });
    afterEach(() => this.cloud.close());
  }

  /** Returns the data of a request that must succeed. */
  async must(request: string, body?: object): Promise<Readonly<Record<string, string>>> {
    const { error, text } = await this.mount.ask(request, body);
    expect(error).toBeUndefined();
    return JSON.parse(text || "{}");
  }

  /** Returns a credential that the cloud has not accepted in time, and that therefore comes with a warning. */
  async unaccepted(request: string): Promise<Readonly<Record<string, string>>> {
    const time = new FastTime();
    const { warnings, text } = await time.run(() => this.mount.ask(request)).finally(() => time.restore());
    expect(warnings).toEqual([expect.stringContaining("may not work yet")]);
    return JSON.parse(text);
  }

  async errorOf(request: string, body?: object): Promise<string | undefined> {
    return (await this.mount.ask(request, body)).error;
  }

  /** Lets time pass, and does the leader's work: it revokes the leases of failed requests, and runs the jobs. */
  async recover(): Promise<void> {
    this.cloud.replication.advance(Infinity);
    this.mount.nowMs += CLAIM_MS;
    await this.mount.revoke();
    await this.mount.tick();
  }

  /**
   * Kills the node at the first step of `action`, then at the second, and so on, until it survives. A step is a call to the
   * cloud, its answer, or a commit. `check` runs after each recovery. Returns the number of deaths.
   */
  killAtEachStep(action: () => Promise<unknown>, check: () => Promise<void>): Promise<number> {
    // The dead node would repeat its calls after pauses.
    const time = new FastTime();
    onTestFinished(() => time.restore());
    return time.run(() => this.#killAtEachStep(action, check));
  }

  async #killAtEachStep(action: () => Promise<unknown>, check: () => Promise<void>): Promise<number> {
    for (let steps = 0; ; steps++) {
      this.mount.restart();
      this.#node.live(steps);
      const [outcome] = await Promise.allSettled([action()]);
      const hasDied = this.#node.isDead;
      if (!hasDied && outcome.status === "rejected") throw outcome.reason;
      this.#node.live();
      this.mount.restart();
      await this.recover();
      await check();
      // A check that deletes the row may leave a second look to the job.
      await this.recover();
      expect([...this.mount.storage.rows.keys()].filter((path) => path.startsWith("changes/"))).toEqual([]);
      if (!hasDied) return steps;
    }
  }
}
