/** The scenarios in which a library is given one address. */
import { readFileSync } from "node:fs";
import { auth, Delivery } from "@strongroom/delivery";
import { expect, it, onTestFinished } from "vitest";
import type { Client } from "./library.ts";
import { scriptedCluster, variablesOf } from "./scripted-cluster.ts";
import { codeOf, SELF, times } from "./steps.ts";
import { together, type World } from "./world.ts";

export function memberScenarios(world: World): void {
  it("loses no call when the one node that it was given is killed", async () => {
    const node = await world.cluster.leader();
    const env = world.direct([node]);
    const { token } = await world.root.tokens.create({ policies: ["app"] });
    const delivery = new Delivery({
      connection: {
        addresses: [String(env["VAULT_ADDR"])],
        caCert: readFileSync(world.cluster.caCertificateFile, "utf8"),
        deadlineMs: 60_000,
      },
      login: auth.token(token),
    });
    onTestFinished(() => delivery.close());
    await delivery.authenticated();
    const writers = await world.each(async (library) => {
      const client = await world.connect(library, { env, login: await world.approle() });
      await expect.poll(() => client.addresses()).toHaveLength(3);
      const write = () => client.put({ path: `app/one-address/${library.name}`, json: "{}" });
      return { name: library.name, client, write, count: 0, longestMs: 0 };
    });
    const end = new AbortController();
    const writing = together(writers, async (writer) => {
      while (!end.signal.aborted) {
        const startMs = performance.now();
        expect(await writer.write()).toBe(++writer.count);
        writer.longestMs = Math.max(writer.longestMs, performance.now() - startMs);
      }
    });
    const killing = async (): Promise<void> => {
      await world.cluster.kill(node);
      const before = writers.map(({ count }) => count);
      await expect.poll(() => writers.every(({ count }, i) => count > Number(before[i]) + 2)).toBe(true);
      expect(await delivery.call({ method: "GET", ...SELF })).toMatchObject({ data: { id: token } });
    };
    try {
      await Promise.all([writing, killing().finally(() => end.abort())]);
    } finally {
      await world.reopen(node);
    }
    for (const { name, longestMs } of writers) world.measured(name, "longest call, none failed", longestMs, 10_000);
  });

  it("spends no use of its token on the members, and keeps to its address if it is told to", () =>
    world.each(async (library) => {
      const { auth } = await world.root.logical.write("auth/token/create", { policies: ["app"], num_uses: 5 });
      const env = { ...world.direct([0]), VAULT_TOKEN: String(auth?.["client_token"]) };
      const told = await world.connect(library, { env, stays: true });
      const set = await world.connect(library, { env: { ...env, STRONGROOM_DISABLE_DISCOVERY: "true" } });
      const learner = await world.connect(library, { env });
      await expect.poll(() => learner.addresses()).toHaveLength(3);
      expect(await learner.read(SELF)).toMatchObject({ num_uses: 4 });
      for (const client of [told, set]) expect(await client.addresses()).toEqual([world.cluster.nodes[0]?.grpcAddress]);
    }));
}

/** These can run beside other scenarios. */
export function scriptedMemberScenarios(world: World): void {
  const answerer = async (client: Client, path = "any") => (await client.read({ path }))["address"];

  it("prefers the nearest member that serves its cluster, and follows the list", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const { given, near, joining, foreign } = await scriptedCluster(
        {
          given: { delayMs: 1000 },
          near: {},
          joining: { health: { sealed: true } },
          foreign: { health: { cluster_id: "other" } },
          unaudited: { health: { audit_unavailable: true } },
        },
        onTestFinished,
      );
      const client = await world.connect(library, { env: variablesOf(given) }, onTestFinished);
      await expect.poll(() => client.addresses()).toEqual([near.address, given.address]);
      await expect.poll(() => times(3, () => answerer(client))).toEqual(Array(3).fill(near.address));
      expect(await answerer(client, "sys/seal-status")).toBe(given.address);
      expect([joining.paths, foreign.paths]).toEqual([[], []]);
      [joining.health, near.isListed] = [{}, false];
      await expect.poll(() => client.addresses()).toEqual([joining.address, given.address]);
    }));

  it("leaves a node that hangs also on a route that may take long", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const { first, second } = await scriptedCluster({ first: {}, second: {} }, onTestFinished);
      const env = {
        ...variablesOf(first),
        VAULT_ADDR: [first, second].map((node) => variablesOf(node)["VAULT_ADDR"]).join(),
      };
      const client = await world.connect(library, { env, stays: true, timeoutMs: 15_000 }, onTestFinished);
      const [preferred, other] = (await answerer(client)) === first.address ? [first, second] : [second, first];
      preferred.hangs = true;
      expect(await answerer(client, "aws/creds/app")).toBe(other.address);
    }));

  it("asks once for each credential, although those requests fill its connection", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const nodes = await scriptedCluster({ first: { maxCalls: 2 }, second: { maxCalls: 2 } }, onTestFinished);
      const addresses = Object.values(nodes).map((node) => variablesOf(node)["VAULT_ADDR"]);
      const env = { ...variablesOf(nodes.first), VAULT_ADDR: addresses.join() };
      const client = await world.connect(library, { env, stays: true, timeoutMs: 3000 }, onTestFinished);
      await times(2, () => answerer(client, "slow/creds/app"));
      expect([...nodes.first.paths, ...nodes.second.paths]).toEqual(["slow/creds/app", "slow/creds/app"]);
    }));

  it("gives a slow call all of its time, and leaves a node that hangs", ({ expect, onTestFinished }) =>
    world.each(async (library) => {
      const { given, other } = await scriptedCluster({ given: {}, other: { delayMs: 100 } }, onTestFinished);
      const connect = (timeoutMs: number) =>
        world.connect(library, { env: variablesOf(given), timeoutMs }, onTestFinished);
      const [hasty, patient] = [await connect(5400), await connect(45_000)];
      for (const client of [hasty, patient]) await expect.poll(() => client.addresses()).toHaveLength(2);
      await expect.poll(() => codeOf(answerer(hasty, "slow"))).toMatch(/^127/);
      given.hangs = true;
      expect(await answerer(patient)).toBe(other.address);
    }));
}
