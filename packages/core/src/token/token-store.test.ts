import { createHash } from "node:crypto";
import { present, silentLogger, utf8 } from "@strongroom/runtime";
import { runTransaction, type Transaction, UNPACED } from "@strongroom/storage";
import { type MemoryCluster, openCluster, sweepTokens } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { enterNamespace, ROOT_NAMESPACE } from "../common/namespace.ts";
import { requestCommands } from "../pipeline/request-commands.ts";
import { cutoffJobs } from "./cutoffs.ts";
import { joinOrigins, putJoinOrigin } from "./join-origins.ts";
import { clientSubjects } from "./subjects.ts";
import { TIDY_KEY } from "./token-keys.ts";
import { TokenSweeper } from "./token-sweeper.ts";
import { TokenTidier } from "./token-tidier.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await openCluster();
});

const write = (body: (tx: Transaction) => unknown) =>
  runTransaction(world.store, (tx) => body(enterNamespace(tx, ROOT_NAMESPACE)), {
    mode: "write",
    deadlineMs: Infinity,
  });
const use = (token: string) => world.code("read", "auth/token/lookup-self", { token });

describe("a token", () => {
  it("ends if the row of its parent is gone", async () => {
    const { token } = await world.createToken({});
    const child = await world.createToken({}, { token });
    const { store } = world.node.services.tokens;
    const hash = store.hash(utf8(token));
    await write((tx) => store.remove(tx, hash, present(store.lookup(tx, hash, "write"), "it exists")));
    expect(await use(child.token)).toMatch(/^permission_denied/);
  });

  it("is not taken from the cache after a snapshot has replaced its row", async () => {
    const { token } = await world.createToken({ ttl: 10 });
    const rows = await world.store.rows();
    await world.write("auth/token/renew", { token, increment: 100 });
    world.time.advance(10_000);
    expect(await use(token)).toBe("ok");
    world.store.install(rows.map(({ key, row }) => ({ key, ...row })));
    expect(await use(token)).toMatch(/^permission_denied/);
  });

  it("leaves no row behind, with its children and its cubbyhole", async () => {
    await sweepTokens(world);
    const before = await world.store.rowCount();
    const { token } = await world.createToken({ ttl: 10 });
    await world.createToken({ ttl: 100 }, { token });
    await world.write("cubbyhole/a", { n: 1 }, { token });
    world.time.advance(11_000);
    await sweepTokens(world);
    expect(await world.store.rowCount()).toBe(before);
  });
});

describe("a cutoff", () => {
  it("is assumed for all that a deleted namespace has issued", async () => {
    const { cutoffs } = world.node.services.tokens;
    await write((tx) => expect(cutoffs.hasEnded(tx, { namespaceId: "gone12", subjects: [], seenMs: 0 })).toBe(true));
  });

  it.each(["not all delegations have stopped", "it is set again meanwhile"])("is kept if %s", async (cause) => {
    const { tokens, identities } = world.node.services;
    const set = () => write((tx) => tokens.cutoffs.set(tx, ["subject"], 1));
    await set();
    const job = cutoffJobs(identities.rows, async () => cause.includes("again") && Boolean(await set()));
    const store = {
      ...requestCommands(world.store, ROOT_NAMESPACE, { deadlineMs: Infinity, pacer: UNPACED }),
      nowMs: () => 0,
    };
    const dueMs =
      "run" in job && (await job.run?.({ store } as never, createHash("sha256").update("subject").digest("base64url")));
    expect(dueMs).toBe(cause.includes("again") ? undefined : 86_400_000);
    await write((tx) => expect(tokens.cutoffs.has(tx, ["subject"])).toBe(true));
  });

  it("ends the join tokens of its client, which are listed until they expire", async () => {
    const { services } = world.node;
    await write(async (tx) => {
      for (const role of ["leaver", "other"])
        putJoinOrigin(services, tx, utf8(` ${role}`), { origin: { role }, sinceMs: 1, expiresAtMs: 9 });
      services.tokens.cutoffs.set(tx, clientSubjects({ tokens: [], entityIds: [], roles: ["leaver"] }), 2);
      const ended: boolean[] = [];
      for (const nowMs of [8, 9])
        for await (const { hasEnded } of joinOrigins(services, tx, nowMs)) ended.push(hasEnded);
      expect(ended).toEqual([true, false]);
    });
  });
});

describe("the end of a token", () => {
  it.each(["service", "batch"])(
    "of the type %s comes exactly with that of the membership that created it",
    async (type) => {
      await world.policy("maker", { "auth/token/*": "update" });
      const ann = await world.person("ann");
      const { id } = await world.write<{ id: string }>("identity/group/name/on-call", { policies: ["maker"] });
      await world.write(`identity/membership/${id}/${ann.id}`, { ttl: 60 });
      const { token } = await world.logIn("auth/token/create-orphan", { type }, ann);
      expect(await world.write("auth/token/lookup", { token })).toMatchObject({
        ttl: 60,
        explicit_max_ttl: type === "batch" ? 0 : 60,
      });
      await world.write(`identity/membership/${id}/${ann.id}`, { ttl: 30 });
      world.time.advance(29_999);
      expect(await use(token)).toBe("ok");
      world.time.advance(1);
      expect(await use(token)).toMatch(/^permission_denied/);
    },
  );

  it("wakes the sweep, and a request to tidy wakes only that task, which runs once", async () => {
    const { tokens } = world.node.services;
    const tasks = [new TokenSweeper(tokens), new TokenTidier({ tokens: tokens.store, logger: silentLogger })];
    const woken: string[] = [];
    world.store.onInvalidation((event) =>
      woken.push(tasks.flatMap((task) => (task.wakesOn(event) ? task.name : [])).join()),
    );
    const { token } = await world.createToken({});
    await world.write("auth/token/revoke", { token });
    await world.write("auth/token/tidy");
    world.store.install([]);
    expect(woken).toEqual(["", "token-sweep", "token-tidy", "token-sweep,token-tidy"]);
    await world.runTasks("token-tidy");
    await write((tx) => expect(tx.peek(TIDY_KEY)).toBeUndefined());
  });
});
