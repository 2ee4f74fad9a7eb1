/** What a request records and spends besides the work of its handler. */
import { metricsText } from "@strongroom/runtime";
import { UNPACED } from "@strongroom/storage";
import { type MemoryCluster, openCluster } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { GapRows } from "../common/gap-rows.ts";
import { writeImport } from "../common/import-row.ts";
import { ROOT_NAMESPACE } from "../common/namespace.ts";
import { timedChanges } from "../identity/timed-changes.ts";
import { requestCommands } from "./request-commands.ts";

const ALL = { "*": "create read update delete list sudo" };
const BOB = "auth/userpass/users/bob";
let world: MemoryCluster;

beforeEach(async () => {
  world = await openCluster();
  await world.write("sys/mounts/kv", { type: "kv" });
  await world.person("ann");
});

const commands = () => requestCommands(world.store, ROOT_NAMESPACE, { deadlineMs: Infinity, pacer: UNPACED });

/** Lets ann do everything for a minute. */
async function join(group: string): Promise<{ token: string }> {
  await world.policy("all", ALL);
  const { id } = await world.write<{ id: string }>(`identity/group/name/${group}`, { policies: ["all"] });
  await world.write(`identity/membership/${id}/${world.id("ann")}`, { ttl: 60 });
  return { token: world.tokenOf("ann") };
}

describe("a request with a timed membership", () => {
  it("is recorded if it sets up access that outlasts the membership", async () => {
    const ann = await join("on-call");
    await world.write(BOB, { password: "pw" }, ann);
    await world.write("identity/group", { name: "new" }, ann);
    await world.write("sys/storage/raft/join-token", { open: true }, ann);
    await world.write("kv/a", { n: 1 }, ann);
    await world.read("sys/policies/acl/all", ann);
    await world.createToken({}, ann);
    const paths: string[] = [];
    await commands().read(async (tx) => {
      for await (const [, { path }] of timedChanges(world.node.services.identities.rows.view(tx))) paths.push(path);
    });
    expect(paths.sort()).toEqual([BOB, "identity/group/name/new", "sys/storage/raft/join-token"]);
  });

  it("creates nothing that depends on more than 16 of them", async () => {
    for (let n = 1; n < 16; n++) await join(`g${n}`);
    await world.policy("share", { "sys/shares/*": "update" });
    await world.write("identity/entity/name/ann", { policies: ["share"] });
    const share = async (group: string) => world.code("update", "sys/shares/kv/viewer:ann", await join(group));
    expect([await share("g16"), await share("g17")]).toEqual(["ok", expect.stringContaining("at most 16 memberships")]);
  });
});

describe("a request", () => {
  it("mends the gap of an import only by entering what is missing", async () => {
    const { namespaceKeys } = world.node.services;
    await world.write(BOB, { password: "unknown" });
    const mends = async (mendedBy: string[], body: object, path = BOB) => {
      const gap = { path, state: "open", reason: "", source: "", sinceMs: 0, mendedBy } as const;
      await commands().write((tx) => new GapRows(namespaceKeys, tx).write(gap));
      await world.write(path, body);
      return commands().read((tx) => new GapRows(namespaceKeys, tx).find("open", path) === undefined);
    };
    expect([await mends(["password"], { password: "pw" }), await mends([], { ttl: 5 })]).toEqual([true, true]);
    expect([await mends(["password"], { ttl: 5 }), await mends([], { n: 1 }, "kv/a")]).toEqual([false, false]);
  });

  it("brings another server's secrets only during a move, and never for a tenant", async () => {
    await world.write("sys/namespaces/a");
    await world.policy("all", ALL, { namespace: "a" });
    const { token } = await world.logIn("a/auth/token/create", { policies: ["all"] });
    const send = (by?: string) => world.code("update", "a/identity/import/totp", { token: by, body: {} });
    const move = { id: "1", source: "", addresses: [], caCertificate: "", namespace: "", openedMs: 0, cutOverMs: 0 };
    const reach = (state: "open" | "cut-over") =>
      commands().write((tx) => writeImport(world.node.barrier, tx, { ...move, state }));
    expect(await send()).toContain("no move is open");
    await reach("open");
    expect(await send()).not.toMatch(/works only|denied/);
    expect(await send(token)).toContain("needs a token of the root namespace");
    await reach("cut-over");
    expect(await send()).toContain("was cut over");
  });

  it("spares a limited token on a route that says so, unless the response is wrapped", async () => {
    const { token } = await world.createToken({ num_uses: 5 });
    for (const options of [{}, {}, { wrapTtlSeconds: 60 }])
      await world.call("read", "sys/members", { token, ...options });
    expect(await world.write("auth/token/lookup", { token })).toMatchObject({ num_uses: 4 });
  });

  it("is audited with its mount, its operation, and its response before the wrapping", async () => {
    for (const [path, mount_point, operation] of [
      ["kv/a", "kv/", "create"],
      ["identity/entity", "identity/", "update"],
      ["auth/token/create", "auth/token/", "update"],
      ["sys/storage/raft/join-token", "sys/", "update"],
    ] as const) {
      await world.write(path, { open: true }, { wrapTtlSeconds: 60 });
      expect(world.node.auditRecords().at(-1)).toMatchObject({
        request: { mount_point, operation, data: { open: true } },
      });
    }
    expect(world.node.auditRecords().at(-1)).toMatchObject({
      response: { data: { token: expect.stringContaining("hmac") } },
    });
  });

  it("counts as a failed login only if it checks a credential", async () => {
    for (const path of ["auth/userpass/login/ann", "sys/mfa/validate", BOB, "sys/wrapping/lookup"])
      await world.code("update", path, { token: null, body: { password: "wrong" } });
    const metrics = await world.node.dependencies.allMetrics();
    expect(
      metricsText(metrics)
        .match(/(?<=login_failures_total)\{.*/g)
        ?.sort(),
    ).toEqual(['{method="mfa"} 1', '{method="userpass"} 1']);
  });
});
