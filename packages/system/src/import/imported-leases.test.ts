import { beforeEach, describe, expect, it, vi } from "vitest";
import { ImportClient, oldId } from "../testing/import-client.ts";
import { leaseEngine, OutsideWorld } from "../testing/lease-engine.ts";
import { bodyOf, type CallOptions } from "../testing/test-node.ts";

const HOUR_MS = 3_600_000;

let move: ImportClient;
let outside: OutsideWorld;
beforeEach(async () => {
  outside = new OutsideWorld();
  move = await ImportClient.open([leaseEngine(outside)]);
  await move.write("sys/mounts/db", { type: "lease-test" });
});

const idOf = (name: string) => `db/creds/app/${name}`;
const lease = (name: string, more = {}) => move.lease(idOf(name), { credential: name }, more);
const code = (verb: string, name: string, options: CallOptions = {}) =>
  move.world.code("update", `sys/leases/${verb}`, { body: { lease_id: idOf(name), increment: "2h" }, ...options });

describe("a moved lease", () => {
  it("is neither renewed nor revoked before the cut-over, and is both afterwards", async () => {
    const items = [lease("kept"), lease("ended"), lease("old", { expire_time: move.nowMs - HOUR_MS })];
    await move.bring("leases", items);
    expect(await move.write("sys/leases/lookup", { lease_id: idOf("kept") })).toMatchObject({
      id: idOf("kept"),
      ttl: 3600,
    });
    expect(await code("renew", "kept")).toContain("only the old server renews this lease");
    await move.pass(2 * HOUR_MS);
    expect(outside.asked).toEqual([]);
    await move.bring("leases", [{ ...items[0], expire_time: move.nowMs + HOUR_MS }]);
    await move.cutOver();
    expect(await code("renew", "kept")).toBe("ok");
    await move.pass(HOUR_MS + 1000);
    expect(outside.asked.toSorted()).toEqual(["ended", "old"]);
    await move.pass(HOUR_MS);
    expect(outside.asked).toHaveLength(3);
  });

  it("that is revoked in a merge waits for the cut-over, and no import revives it", async () => {
    await move.bring("tokens", [move.token("a"), move.token("b")]);
    await move.bring("leases", [lease("own"), lease("held", { token: "a" }), lease("freed", { token: "a" })]);
    await move.bring("leases", [lease("freed", { token: "b" })]);
    expect(await code("revoke", "own")).toContain("only the old server revokes this lease");
    await move.write("auth/token/revoke", { token: oldId("a") });
    await move.pass();
    expect((await move.put("leases", [lease("own"), lease("held"), lease("late", { token: "a" })])).ended).toEqual(
      ["own", "held"].map(idOf),
    );
    expect(outside.asked).toEqual([]);
    await move.cutOver();
    await move.pass();
    expect(outside.asked.toSorted()).toEqual(["held", "late", "own"]);
    await move.write("auth/token/revoke", { token: oldId("b") });
    await move.pass();
    expect(outside.asked).toContain("freed");
  });

  it("that is revoked here stays valid outside, and the next import brings it again", async () => {
    await move.write("sys/move/rehearsal");
    await move.bring("tokens", [move.token("a"), move.token("b")]);
    await move.bring("leases", [lease("own"), lease("held", { token: "a" }), lease("freed", { token: "a" })]);
    await move.bring("leases", [lease("freed", { token: "b" })]);
    expect(await code("revoke", "own")).toContain("only the old server revokes this lease");
    await move.write("auth/token/revoke", { token: oldId("a") });
    await move.pass();
    expect(await move.ledger("leases")).toEqual({ [idOf("own")]: "", [idOf("held")]: "", [idOf("freed")]: "d" });
    await move.bring("tokens", [move.token("a")]);
    await move.bring("leases", [lease("own"), lease("held", { token: "a" })]);
    await move.cutOver();
    await move.pass();
    expect(outside.asked).toEqual([]);
    expect([await code("renew", "own"), await code("renew", "held")]).toEqual(["ok", "ok"]);
    await move.write("auth/token/revoke", { token: oldId("b") });
    await move.pass();
    expect(outside.asked).toContain("freed");
  });

  it.each<[string, () => Promise<unknown>]>([
    ["it has ended at the old server", () => move.end("leases", idOf("a"))],
    ["the move is abandoned", () => move.world.call("delete", "sys/move").then(() => move.begin())],
    ["its revocation is forced", () => Promise.all([move.write("sys/leases/revoke-force/db"), passing()])],
    ["its mount is disabled", () => Promise.all([move.world.call("delete", "sys/mounts/db"), passing()])],
  ])("is forgotten without a revocation if %s", async (_reason, act) => {
    await move.bring("leases", [lease("a")]);
    await act();
    await move.pass();
    await move.cutOver();
    await move.pass(2 * HOUR_MS);
    expect(await code("lookup", "a")).toContain("invalid lease");
    expect(outside.asked).toEqual([]);
  });

  it("comes again into a mount that was made anew", async () => {
    await move.bring("leases", [lease("a")]);
    await Promise.all([move.world.call("delete", "sys/mounts/db"), passing()]);
    await move.write("sys/mounts/db", { type: "lease-test" });
    expect(await move.ledger("leases")).toEqual({ [idOf("a")]: "" });
    await move.bring("leases", [lease("a")]);
    expect(await code("lookup", "a")).toBe("ok");
  });

  it("is revoked once, whichever command of the leader fails after the cut-over", async () => {
    const names = Array.from({ length: 600 }, (_, at) => `l${at}`);
    for (let at = 0; at < names.length; at += 200)
      await move.bring(
        "leases",
        names.slice(at, at + 200).map((name) => lease(name)),
      );
    await move.cutOver();
    const { store, leader } = move.world;
    const commit = store.commit.bind(store);
    for (let round = 0; round < 4; round++) {
      const spy = vi
        .spyOn(store, "commit")
        .mockRejectedValue(new Error("the leader has died"))
        .mockImplementationOnce(commit);
      await leader.core.background.run("move-settle");
      spy.mockRestore();
    }
    await move.pass(HOUR_MS);
    expect(outside.asked.toSorted()).toEqual(names.toSorted());
  });

  it("is counted by a quota that is full", async () => {
    await move.write("sys/quotas/lease-count/db", { path: "db/", max_leases: 1 });
    await move.bring("leases", [lease("a"), lease("b"), lease("c")]);
    await move.end("leases", idOf("c"));
    expect(bodyOf(await move.world.call("read", "sys/quotas/lease-count/db"))).toMatchObject({ counter: 2 });
  });

  it("is refused if no engine here could revoke it", async () => {
    const { refused } = await move.put("leases", [
      move.lease("gone/creds/a/x", {}),
      move.lease("secret/data/a/x", {}),
      move.lease(idOf("x"), {}),
      lease("x.0123abcd"),
    ]);
    expect(Object.values(refused)).toEqual([
      "its mount is not here",
      "a mount of the type kv has no leases here",
      "its internal data has no credential",
      "its ID is none that Vault makes",
    ]);
  });

  it("keeps its ID in a namespace, where the old server's suffix finds it too", async () => {
    const team = { namespace: "team" };
    await move.write("sys/namespaces/team");
    await move.write("sys/mounts/db", { type: "lease-test" }, team);
    await move.write("sys/policies/acl/db", { policy: 'path "db/creds/app" { capabilities = ["read"] }' }, team);
    await move.bring(
      "tokens",
      [move.token("a", { id: "s.aaaaaaaaaaaaaaaaaaaaaaaa.Xy12Ab", policies: ["db", "default"] })],
      team,
    );
    await move.bring("leases", [lease("a.Xy12Ab", { token: "a" }), lease("plain")], team);
    await move.cutOver();
    const client = { token: "s.aaaaaaaaaaaaaaaaaaaaaaaa.Xy12Ab" };
    for (const options of [{}, team, client, { ...client, ...team }]) {
      const renewed = await move.world.call("update", "sys/leases/renew", {
        body: { lease_id: idOf("a.Xy12Ab") },
        ...options,
      });
      expect(renewed).toMatchObject({ lease: { leaseId: idOf("a.Xy12Ab") } });
    }
    expect([await code("renew", "plain", team), await code("renew", "plain")]).toEqual([
      "ok",
      expect.stringContaining("invalid_request"),
    ]);
    await move.write("auth/token/revoke-self", {}, client);
    await move.pass();
    expect(outside.asked).toEqual(["a.Xy12Ab"]);
  });
});

describe("the rehearsal of a move", () => {
  it("changes no credential outside, by a request or by a job, until the cut-over", async () => {
    await move.write("sys/move/rehearsal");
    await move.write("db/rotations/app", { period: "10s" });
    const work = async () => {
      await move.pass(20_000);
      await move.world.runTasks("scheduler");
    };
    for (const path of ["db/rotation", "db/root-rotation"])
      await expect(move.write(path)).rejects.toThrow("a move is open");
    await work();
    expect(outside.rotations).toEqual([]);
    await move.cutOver();
    await move.write("db/root-rotation");
    await work();
    expect(outside.rotations).toEqual(["root-rotation", "app"]);
  });
});

/** Has the leader work while a request waits for it. */
async function passing(): Promise<void> {
  for (let round = 0; round < 5; round++) await move.pass(100);
}
