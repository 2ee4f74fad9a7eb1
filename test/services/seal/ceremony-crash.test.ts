/**
 * Kills a node at a step of a rekey or of a rotation, then all of them, and finds out which shares open the cluster. The
 * suite kills at the steps that change something, with the same seed in each run. `STRONGROOM_SEED=n` takes another
 * seed, and `STRONGROOM_ROUNDS=n` more rounds, at all steps.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { eventually, SeededRandom, until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

type Body = Readonly<Record<string, unknown>>;

/** The requests of a rekey with verification, then a rotation. */
const STEPS = [
  "start",
  "first approval",
  "last approval",
  "first verification",
  "last verification",
  "rotation",
] as const;
type Step = (typeof STEPS)[number];

const seed = Number(process.env["STRONGROOM_SEED"] ?? 1);
const rounds = Number(process.env["STRONGROOM_ROUNDS"] ?? 0);
const random = new SeededRandom(seed);
const steps: readonly Step[] =
  rounds === 0
    ? ["last approval", "last verification", "rotation"]
    : Array.from({ length: rounds }, () => STEPS[random.below(STEPS.length)] as Step);
const DELAY_MS = 60;
const NODES = [0, 1, 2];
const STATUS = { method: "GET", path: "sys/seal-status" } as const;

const basePort = portBlock({ nodes: 3 });
let directory: string;
let cluster: LocalCluster;
/** As many as open the cluster. */
let shares: readonly string[];

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  cluster = await createCluster({ directory, nodes: 3, basePort: await basePort(), workers: 1 });
  await cluster.up();
  shares = cluster.unsealKeys.slice(0, Number((await cluster.request(0, STATUS)).json?.["t"]));
}, 180_000);

afterAll(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

/** Status 0 if the node did not answer. */
async function put(index: number, path: string, body: Body = {}): Promise<{ status: number; json: Body }> {
  try {
    const { status, json } = await cluster.request(index, { method: "PUT", path, body: JSON.stringify(body) });
    return { status, json: (json ?? {}) as Body };
  } catch {
    return { status: 0, json: {} };
  }
}

const isOpen = async (index: number): Promise<boolean> => {
  const answer = await cluster.request(index, STATUS).catch(() => undefined);
  return (answer?.json as Body | undefined)?.["sealed"] === false;
};

/**
 * Runs the steps and kills `victim` during `fatal`, after some milliseconds. Returns the new shares, if a response had
 * them.
 */
async function runUntilKilled(fatal: Step, { asked, victim }: { asked: number; victim: number }): Promise<string[]> {
  const request = async (step: Step, path: string, body?: Body): Promise<Body | undefined> => {
    const answer = put(asked, path, body);
    if (step !== fatal) {
      const { status, json } = await answer;
      expect(status, `${step}: ${JSON.stringify(json)}`).toBeLessThan(300);
      return json;
    }
    await sleep(random.below(DELAY_MS));
    await cluster.kill(victim);
    killed = (await answer).json;
    return undefined;
  };
  let killed: Body = {};
  if (fatal === "rotation") {
    await request("rotation", "sys/rotate");
    return [];
  }
  const seal = { secret_shares: 3, secret_threshold: 2, require_verification: true };
  const nonce = (await request("start", "sys/rekey/init", seal))?.["nonce"];
  if (nonce === undefined) return [];
  const approve = (step: Step, key: unknown) => request(step, "sys/rekey/update", { key, nonce });
  for (const share of shares.slice(0, -1)) {
    if ((await approve("first approval", share)) === undefined) return [];
  }
  const made = await approve("last approval", shares.at(-1));
  const keys = ((made ?? killed)["keys_base64"] ?? []) as string[];
  if (made === undefined) return keys.slice(0, 2);
  const verify = (step: Step, key: unknown) =>
    request(step, "sys/rekey/verify", { key, nonce: made["verification_nonce"] });
  const enough = [keys[0], keys[2]] as string[];
  if ((await verify("first verification", enough[0])) !== undefined) await verify("last verification", enough[1]);
  return enough;
}

describe.each(steps)("after kill -9 of a node during the %s", (step) => {
  it("the old shares or the new ones open every node, never neither, never both", async () => {
    const leader = await cluster.leader();
    // The leader collects the shares, and the node that is asked has the only response.
    const asked = random.below(3);
    const victim = [leader, asked, random.below(3)][random.below(3)] as number;
    const named = `seed ${seed}: ${step} through ${asked}, leader ${leader}, killed ${victim}`;
    const made = await runUntilKilled(step, { asked, victim });
    for (const index of NODES) if (index !== victim) await cluster.kill(index);
    await Promise.all(NODES.map((index) => cluster.startNode(index)));

    // Until a leader has applied the whole log, a node may still know the seal before.
    const accepted = async (keys: readonly string[]): Promise<boolean> =>
      keys.length > 0 && (await put(0, "sys/unseal", { key: keys[0] })).status === 200;
    let valid = shares;
    await until(async () => {
      const [isOld, isNew] = [await accepted(shares), await accepted(made)];
      if (isOld === isNew) return false;
      valid = isNew ? made : shares;
      for (const key of valid.slice(1)) await put(1, "sys/unseal", { key });
      return (await Promise.all(NODES.map(isOpen))).every(Boolean);
    });
    const other = valid === made ? shares : made;
    for (const index of other.length > 0 ? NODES : []) {
      expect((await put(index, "sys/unseal", { key: other[1] })).status, named).toBe(400);
    }
    const name = step.replaceAll(" ", "-");
    expect((await put(2, `secret/data/${name}`, { data: { name } })).status, named).toBe(200);
    shares = valid;
  }, 240_000);
});

describe("a rekey without verification whose last answer is lost", () => {
  it("is answered again by another node after kill -9 of the leader, with shares that unseal", async () => {
    const leader = await cluster.leader();
    const { nonce } = (await put(leader, "sys/rekey/init", { secret_shares: 1, secret_threshold: 1 })).json;
    for (const key of shares)
      expect(await put(leader, "sys/rekey/update", { key, nonce })).toMatchObject({ status: 200 });
    await cluster.kill(leader);
    let keys: unknown;
    await eventually(async () => {
      const { json } = await put((leader + 1) % 3, "sys/rekey/update", { key: shares.at(-1), nonce });
      expect(json, JSON.stringify(json["errors"])).toMatchObject({ complete: true });
      ({ keys } = json);
    });
    for (const index of NODES) if (index !== leader) await cluster.kill(index);
    await Promise.all(NODES.map((index) => cluster.startNode(index)));
    await until(async () => {
      await put(0, "sys/unseal", { key: (keys as string[])[0] });
      return (await Promise.all(NODES.map(isOpen))).every(Boolean);
    });
    expect((await put(0, "sys/rekey/update", { key: shares.at(-1), nonce })).json).not.toHaveProperty("keys");
  }, 240_000);
});
