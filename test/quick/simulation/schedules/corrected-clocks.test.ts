/** Clocks jump and are corrected. A real core runs on the times that a simulated worker is told. */

import { jwtFactory } from "@strongroom/auth";
import { DAY_MS, present } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { pkiFactory, sshFactory, totpFactory } from "@strongroom/secrets";
import { authOf, bodyOf, TestNode } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { type Api, DatedUses } from "../dated-uses.ts";
import { WALL_START_MS } from "../replica-clock.ts";
import { Stage } from "./stage.ts";

const IDS = [1, 2, 3];
const HOUR_MS = 3_600_000;
/** Clocks are sampled, and the workers told, within this time. */
const SETTLE_MS = 3_000;

class Scene {
  readonly stage: Stage;
  readonly node = new TestNode([jwtFactory, pkiFactory, sshFactory, totpFactory], { background: false });
  readonly api: Api = {
    read: async (path, token) => bodyOf(await this.node.call("read", path, { ...(token && { token }) })) as never,
    write: async (path, body) => {
      const result = await this.node.call("update", path, { body });
      return path.endsWith("/login") ? { client_token: authOf(result).token } : (bodyOf(result) as never);
    },
  };
  readonly uses = new DatedUses(this.api, () => WALL_START_MS + this.stage.time.now);

  constructor(seed: number) {
    this.stage = new Stage({ voters: 3, seed });
    this.stage.lead(1);
  }

  async prepare(): Promise<void> {
    this.serveFrom(1);
    await this.node.initialize();
    await this.uses.prepare();
  }

  /** Gives the core the next times that a worker of this node is told. Returns the log time. */
  serveFrom(id: number): number {
    this.stage.pass(SETTLE_MS);
    const { times } = this.stage.client(id, { opens: false });
    this.stage.until(() => times.length > 0, "the worker knows the time");
    const { logTimeMs, aheadMs } = present(times.at(-1), "the worker was told a time");
    Object.assign(this.node.store, { logTimeMs: () => logTimeMs, presentMs: () => logTimeMs - aheadMs });
    return logTimeMs;
  }

  setClocks(ids: readonly number[], offsetMs: number): void {
    for (const id of ids) this.stage.node(id).clock.wallOffsetMs = offsetMs;
  }

  /** Commits an entry, as the core's writes would. Only an entry carries the log time over a restart of all nodes. */
  stamp(): void {
    this.stage.pass(SETTLE_MS);
    this.stage.client(this.stage.leader()).register();
    this.stage.agree(IDS);
  }

  stop(id: number): void {
    this.stage.node(id).mayRestart = false;
    this.stage.node(id).end(true, "killed");
  }
}

describe("dates for others", () => {
  it.each([1, 2, 3, 4])(
    "are right whenever most clocks are, and the log time never moves back (seed %d)",
    async (seed) => {
      const [scene, random] = [new Scene(seed), new SeededRandom(seed)];
      const pick = <T>(items: readonly T[]): T => present(items[random.below(items.length)], "there are items");
      await scene.prepare();
      let latestMs = 0;
      for (let round = 0; round < 5; round++) {
        const [one, isBoot] = [pick(IDS), pick([true, false])];
        const others = IDS.filter((id) => id !== one);
        if (isBoot) for (const id of IDS) scene.stop(id);
        scene.setClocks(pick([IDS, others, [one]]), pick([DAY_MS, 2 * HOUR_MS, 50_000, -DAY_MS]));
        if (isBoot) for (const id of IDS) scene.stage.node(id).start();
        scene.stage.pass(8_000);
        for (const id of others) {
          scene.setClocks([id], 0);
          scene.stage.pass(random.below(2_000));
        }
        const logTimeMs = scene.serveFrom(pick(IDS));
        expect(logTimeMs).toBeGreaterThan(latestMs);
        latestMs = logTimeMs;
        await scene.uses.check();
        scene.setClocks([one], 0);
        scene.stamp();
      }
    },
  );

  it.each([DAY_MS, -DAY_MS])(
    "do not follow one clock that is off by %d ms while another voter is down",
    async (offsetMs) => {
      const scene = new Scene(1);
      await scene.prepare();
      scene.stop(3);
      scene.stage.pass(6_000);
      scene.setClocks([2], offsetMs);
      for (const id of [1, 2]) {
        scene.serveFrom(id);
        await scene.uses.check();
      }
    },
  );
});

describe("clocks that were a day ahead", () => {
  it("bring back neither a token that has expired meanwhile nor a used code", async () => {
    const scene = new Scene(1);
    const { api, node } = scene;
    await scene.prepare();
    const { token } = authOf(await node.call("update", "auth/token/create", { body: { ttl: "1h" } }));
    const useCode = async () => {
      const { code } = await api.read("totp/code/app");
      expect(await api.write("totp/code/app", { code })).toEqual({ valid: true });
      return code;
    };
    const code = await useCode();
    scene.setClocks(IDS, DAY_MS);
    scene.serveFrom(1);
    await useCode();
    scene.setClocks(IDS, 0);
    scene.serveFrom(1);
    await expect(api.write("totp/code/app", { code })).rejects.toThrow("already used");
    await expect(api.read("auth/token/lookup-self", token)).rejects.toThrow("permission denied");
  });
});
