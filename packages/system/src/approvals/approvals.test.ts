import { createHmac } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { Operation } from "@strongroom/logical";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { approvalScene, identityRows, sendAccessor, setApprovers } from "../testing/scenes/approvals.ts";
import { authOf, bodyOf, type CallOptions, wrapOf } from "../testing/test-node.ts";

const AUTHORIZE = "control-group/authorize";
const REQUEST = "control-group/request";
const SECRET = { data: { password: "hunter2" } };
const gated = (path: string, approvals = 1, more = ""): string =>
  `path "${path}" { capabilities = ["read", "list", "create", "update", "sudo"] ${more}
     control_group = { ttl = "1h" factor "sec" { identity { group_names = ["security"] approvals = ${approvals} } } } }\n`;
const open = (path: string): string =>
  `path "${path}" { capabilities = ["read", "list", "create", "update", "delete", "sudo"] }\n`;

let world: MemoryCluster;
beforeEach(async () => {
  world = await approvalScene();
  await world.policy("own", gated("secret/data/*"));
});
afterEach(() => world.close());

const hold = async (operation: Operation = "read", path = "secret/data/db", options: CallOptions = {}) =>
  wrapOf(await world.callAs("ann", operation, path, options));
const unwrap = ({ token }: { token: string }) =>
  world.callAs("ann", "update", "sys/wrapping/unwrap", { body: { token } });

async function approved(...request: Parameters<typeof hold>) {
  const held = await hold(...request);
  await sendAccessor(world, "bob", AUTHORIZE, held.accessor);
  return held;
}

async function listed(user: "ann" | "bob" | "cat" | "eve", query: Record<string, string> = {}) {
  const parameters = new Map(Object.entries(query).map(([name, value]) => [name, [value]]));
  return bodyOf(await world.callAs(user, "read", "sys/approvals", { query: parameters })) as {
    requests: { id: string }[];
    next: string;
  };
}

describe("a gate", () => {
  it("holds a read until enough approvers have approved, and then runs it once with the value of that moment", async () => {
    await world.policy("own", gated("secret/data/*", 2));
    await world.policy("more", open("secret/data/*"));
    const held = await hold("read", "secret/data/db", { headers: { "strongroom-reason": ["St%C3%B6rung 7"] } });
    expect(held).toMatchObject({ ttlSeconds: 3600, creationPath: "secret/data/db" });
    await sendAccessor(world, "bob", AUTHORIZE, held.accessor);
    expect(await sendAccessor(world, "bob", AUTHORIZE, held.accessor)).toMatchObject({ approved: false });
    await expect(unwrap(held)).rejects.toThrow('still needs 1 approval from the group "security"');
    await sendAccessor(world, "cat", AUTHORIZE, held.accessor);
    expect(await sendAccessor(world, "ann", REQUEST, held.accessor)).toMatchObject({
      approved: true,
      reason: "Störung 7",
      request_path: "secret/data/db",
      request_operation: "read",
      request_entity: { id: world.id("ann"), name: "ann", alias_names: ["ann"] },
      authorizations: [{ entity_name: "bob" }, { entity_id: world.id("cat") }],
    });
    await world.write("secret/data/db", { data: { password: "new" } });
    expect(bodyOf(await unwrap(held))).toMatchObject({ data: { password: "new" } });
    await expect(unwrap(held)).rejects.toThrow("not valid");
    await expect(sendAccessor(world, "ann", "approvals/run", held.accessor)).rejects.toThrow("already taken effect");
  });

  it("names an AppRole by its role, and never shows its role ID", async () => {
    await world.write("sys/auth/approle", { type: "approle" });
    const { accessor: mount_accessor } = await world.read("sys/auth/approle");
    await world.write("auth/approle/role/deploy", { role_id: "id-of-deploy", token_policies: "own" });
    const { secret_id } = await world.write("auth/approle/role/deploy/secret-id", {});
    const body = { role_id: "id-of-deploy", secret_id };
    const { token } = authOf(await world.node.call("update", "auth/approle/login", { token: null, body }));
    await world.write("identity/entity-alias", { name: "id-of-bob", mount_accessor, canonical_id: world.id("bob") });
    const held = await approved("read", "secret/data/db", { token });
    const shown = await sendAccessor(world, "bob", REQUEST, held.accessor);
    expect(JSON.stringify(shown)).not.toContain("id-of-");
    expect(shown).toMatchObject({
      request_entity: { alias_names: ["deploy"] },
      authorizations: [{ alias_names: ["bob"] }],
    });
  });

  it("runs a write once when two nodes race for it during an upgrade", async () => {
    await world.lowerVersion();
    const held = await approved("update", "secret/data/db", { body: { data: { password: "next" } } });
    expect(await world.read("secret/data/db")).toMatchObject(SECRET);
    const runs = [unwrap(held), unwrap(held), sendAccessor(world, "ann", "approvals/run", held.accessor)];
    const results = await world.time.advanceUntil(Promise.allSettled(runs));
    expect(results.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
    expect(await world.read("secret/data/db")).toMatchObject({ data: { password: "next" }, metadata: { version: 2 } });
  });

  it("runs lists, leases, effects and wrapped requests", async () => {
    await world.policy("own", ["secret/metadata/*", "db/creds/*", "sys/step-down"].map((path) => gated(path)).join(""));
    await world.policy("more", gated("secret/data/*", 1, 'min_wrapping_ttl = "1m"'));
    expect(bodyOf(await unwrap(await approved("list", "secret/metadata/")))).toEqual({ keys: ["db"] });
    expect(await unwrap(await approved("read", "db/creds/app"))).toMatchObject({ lease: { ttlSeconds: 28_800 } });
    const stepDown = await approved("update", "sys/step-down");
    const calls = (): string[] => world.nodes.flatMap(({ cluster }) => cluster.calls);
    expect(calls()).toEqual([]);
    await unwrap(stepDown);
    await expect(unwrap(stepDown)).rejects.toThrow("not valid");
    expect(calls()).toEqual(["step-down"]);
    await expect(hold()).rejects.toThrow("permission denied");
    const wrapped = wrapOf(await unwrap(await approved("read", "secret/data/db", { wrapTtlSeconds: 60 })));
    expect(await unwrap(wrapped)).toMatchObject({ kind: "raw" });
  });

  it("takes a decision only from another entity in a named group", async () => {
    await setApprovers(world, "ann", "bob");
    const { accessor } = await hold();
    for (const path of [AUTHORIZE, "approvals/refuse"]) {
      await expect(sendAccessor(world, "ann", path, accessor)).rejects.toThrow("its own request");
      await expect(sendAccessor(world, "eve", path, accessor)).rejects.toThrow("none of the groups");
      await expect(world.write(`sys/${path}`, { accessor })).rejects.toThrow("without an entity");
    }
    await expect(sendAccessor(world, "eve", REQUEST, accessor)).rejects.toThrow("only its requester and its approvers");
    await sendAccessor(world, "bob", AUTHORIZE, accessor);
    for (const path of ["approvals/run", "approvals/withdraw"])
      await expect(sendAccessor(world, "bob", path, accessor)).rejects.toThrow("only its requester");
    const { token } = authOf(await world.node.call("update", "auth/token/create", { body: { policies: ["own"] } }));
    await expect(hold("read", "secret/data/db", { token })).rejects.toThrow("without an entity");
  });

  it.each<[string, () => Promise<unknown>, string]>([
    ["the approver has left the group", () => setApprovers(world, "cat"), "still needs 1 approval"],
    [
      "the approver is disabled",
      () => world.write(`identity/entity/id/${world.id("bob")}`, { disabled: true }),
      "still needs",
    ],
    [
      "the requester's token is revoked",
      () => world.write("auth/token/revoke", { token: world.tokenOf("ann") }),
      "permission denied",
    ],
    ["the requester has lost the right", () => world.policy("own", open("other")), "permission denied"],
    ["the gate has become stricter", () => world.policy("own", gated("secret/data/*", 2)), "policies have changed"],
    ["its time is over", async () => world.time.advance(3_600_000), "not valid"],
    [
      "requester and approver were merged",
      async () => {
        const { aliases } = (await world.read(`identity/entity/id/${world.id("ann")}`)) as {
          aliases: { id: string }[];
        };
        const merge = { to_entity_id: world.id("ann"), from_entity_ids: [world.id("bob")] };
        await world.write("identity/entity/merge", { ...merge, conflicting_alias_ids_to_keep: [aliases[0]?.id] });
      },
      "still needs",
    ],
  ])("does not run an approved request after %s", async (_name, change, refusal) => {
    const held = await approved();
    await change();
    await expect(unwrap(held)).rejects.toThrow(refusal);
  });

  it.each<[string, () => Promise<unknown>]>([
    ["too few people can give", () => setApprovers(world, "ann")],
    ["policies have changed", () => world.policy("own", gated("secret/data/*").replace("security", "others"))],
    ["no mount serves", () => world.node.call("delete", "sys/mounts/secret")],
  ])("ends a pending request with the reason %j", async (reason, change) => {
    const [shown, run] = [await hold(), await hold()];
    await change();
    const text = expect.stringContaining(reason);
    expect((await listed("ann", { mine: "true" })).requests).toMatchObject([{ obstacle: text }, { obstacle: text }]);
    expect(await sendAccessor(world, "ann", REQUEST, shown.accessor)).toMatchObject({ ended: { reason: text } });
    await expect(sendAccessor(world, "ann", "approvals/run", run.accessor)).rejects.toThrow(reason);
    expect(await identityRows(world, "approval-queue/")).toEqual([]);
  });

  it("ends an approved request at a stricter gate, and keeps one that can still meet it", async () => {
    const [held, pending] = [await approved(), await hold()];
    await world.policy("own", gated("secret/data/*", 2));
    await expect(unwrap(held)).rejects.toThrow("has ended, because");
    await sendAccessor(world, "ann", REQUEST, pending.accessor);
    expect((await listed("ann", { mine: "true" })).requests).toMatchObject([
      { state: "withdrawn" },
      { state: "pending" },
    ]);
  });

  it("does not let an approved creation overwrite a secret during an upgrade", async () => {
    await world.lowerVersion();
    const held = await approved("update", "secret/data/new", { body: SECRET });
    await world.write("secret/data/new", SECRET);
    await expect(unwrap(held)).rejects.toThrow("created or deleted");
  });

  it("ends a request that is refused or withdrawn, and deletes its payload", async () => {
    const [first, second] = [await approved(), await hold()];
    await sendAccessor(world, "cat", "approvals/refuse", first.accessor, { reason: "use the replica" });
    await sendAccessor(world, "ann", "approvals/withdraw", second.accessor);
    await expect(unwrap(first)).rejects.toThrow("was refused");
    await expect(sendAccessor(world, "bob", AUTHORIZE, second.accessor)).rejects.toThrow("was withdrawn");
    expect((await listed("ann", { mine: "true" })).requests).toMatchObject([
      { state: "refused", ended: { entity_name: "cat", reason: "use the replica" } },
      { state: "withdrawn" },
    ]);
    expect([
      ...(await identityRows(world, "approval-payload/")),
      ...(await identityRows(world, "approval-queue/")),
    ]).toEqual([]);
  });

  it("refuses every other way to the value", async () => {
    await world.policy(
      "more",
      ["secret/copy/*", "secret/data/open/*", "secret/metadata/*", "sys/wrapping/rewrap"].map(open).join(""),
    );
    const batch = await world.callAs("ann", "update", "sys/batch-read", { body: { paths: ["secret/data/db"] } });
    expect(bodyOf(batch)).toMatchObject({
      results: [{ error: { message: expect.stringContaining("needs 1 approval") } }],
    });
    const writes = { "secret/data/db": SECRET };
    const writing = world.callAs("ann", "update", "sys/batch-write", { body: { writes } });
    await expect(writing).rejects.toMatchObject({ subcode: "approval_required" });
    await expect(world.stream("sys/watch/secret/db", { token: world.tokenOf("ann") })).rejects.toThrow(
      "permission denied",
    );
    const refusing = hold("read", "secret/data/db", { headers: { "strongroom-gate": ["refuse"] } });
    await expect(refusing).rejects.toMatchObject({ code: "permission_denied", subcode: "approval_required" });
    expect(await identityRows(world, "approval")).toEqual([]);
    await hold("update", "secret/copy/db", { body: { destination: "secret/open/db" } });
    expect(await world.read("secret/data/open/db")).toBeUndefined();
    const { token } = await approved();
    await expect(world.callAs("ann", "update", "sys/wrapping/rewrap", { body: { token } })).rejects.toThrow(
      "cannot be replaced",
    );
    expect(JSON.stringify(bodyOf(await world.callAs("ann", "read", "cubbyhole/response", { token })))).not.toContain(
      "hunter2",
    );
    const { holders } = await world.write("sys/policies/who-can", { path: "secret/data/db" });
    expect(holders).toContainEqual(expect.objectContaining({ kind: "token", conditions: ["approval"] }));
  });

  it("stays with a child token", async () => {
    await world.policy("more", `${open("secret/*")} path "auth/token/create" { capabilities = ["update"] }`);
    const create = (policies: string[]) => world.callAs("ann", "update", "auth/token/create", { body: { policies } });
    await expect(create(["more"])).rejects.toThrow("without the approval");
    await world.policy("more", `${open("secret/+/db")} path "auth/token/create" { capabilities = ["update"] }`);
    await world.policy("own", gated("secret/data/*"));
    await expect(create(["more"])).rejects.toThrow('read "secret/data/*" without the approval');
    await create(["approve"]);
    const { token } = authOf(await create(["more", "own"]));
    expect(await hold("read", "secret/data/db", { token })).toMatchObject({ ttlSeconds: 3600 });
  });

  it("stops a reference that was made before it, and refuses a new one", async () => {
    await world.policy("own", open("secret/data/db"));
    await world.policy("more", 'path "secret/+/web*" { capabilities = ["create", "update", "read", "sudo"] }');
    const follow = (name: string) =>
      world.callAs("ann", "update", `secret/references/${name}`, { body: { keys: { pw: "secret/db#password" } } });
    await follow("web");
    await world.policy("own", gated("secret/data/db"));
    await world.write("secret/data/db", { data: { password: "new" } });
    await world.pass(1);
    expect(await world.read("secret/references/web")).toMatchObject({ keys: [{ state: "stopped" }] });
    expect(await world.read("secret/data/web")).toMatchObject({ data: { pw: "hunter2" } });
    await expect(follow("web2")).rejects.toThrow("permission denied");
  });

  it("is warned of in a policy that expires", async () => {
    const body = { policy: gated("secret/*"), ttl: "1h" };
    expect(await world.node.call("update", "sys/policies/acl/own", { body })).toMatchObject({
      warnings: [expect.stringContaining("gates of this policy expire")],
    });
  });
});

describe("the approvers", () => {
  it.each<[string, object, object]>([
    [
      "secret/data/db",
      { data: { password: "s3", ttl: "s3" }, options: { cas: 1 } },
      { data: { password: "(hidden)", ttl: "(hidden)" }, options: { cas: 1 } },
    ],
    ["plain/db", { path: "s3", ttl: "s3" }, { path: "(hidden)", ttl: "(hidden)" }],
    [
      "auth/userpass/users/new",
      { password: "s3", token_policies: ["admin"], token_ttl: 60 },
      { password: "(hidden)", token_policies: ["admin"], token_ttl: 60 },
    ],
    ["auth/token/create", { id: "s3", policies: ["own"] }, { id: "(hidden)", policies: ["own"] }],
    [
      "sys/mounts/new",
      {
        type: "kv",
        options: { tier: "gold" },
        description: String.raw`PRIVATE KEY-----\n${"s3".repeat(9)}`,
      },
      { type: "kv", options: { tier: "gold" }, description: "PRIVATE KEY-----(hidden)" },
    ],
    [
      "sys/audit/siem",
      {
        type: "http",
        options: { uri: "https://h/in?key=s3", headers: '{"Authorization":"Bearer s3"}', Headers: "s3" },
      },
      { type: "http", options: { uri: "https://h/in?key=(hidden)", headers: "(hidden)", Headers: "(hidden)" } },
    ],
    ["sys/namespaces/new", { seal: 'seal "pkcs11" { pin = "s3" }' }, { seal: "(hidden)" }],
    [
      "secret/references/web",
      { keys: { password: "secret/db#password" } },
      { keys: { password: "secret/db#password" } },
    ],
    ["sys/policies/acl/new", { policy: open("a:b@c") }, { policy: open("a:b@c") }],
    [
      "sys/approvals/webhook",
      { webhook_url: "http://u:s3@h/?token=s3", webhook_secret: "s3" },
      { webhook_url: "http://u:(hidden)@h/?token=(hidden)", webhook_secret: "(hidden)" },
    ],
  ])("see the parameters of %s, but no secret", async (path, body, shown) => {
    await world.write("sys/mounts/plain", { type: "kv" });
    await world.policy("own", gated(path));
    await world.policy("more", open("secret/data/*"));
    const { accessor } = await hold("update", path, { body });
    expect((await sendAccessor(world, "bob", REQUEST, accessor))["request_data"]).toEqual(shown);
  });

  it("list what waits for them, oldest first and in pages", async () => {
    const ids: string[] = [];
    for (let i = 0; i < 3; i++, world.time.advance(1)) ids.push((await hold()).accessor);
    const first = await listed("bob", { limit: "2" });
    const second = await listed("bob", { after: first.next });
    expect([...first.requests, ...second.requests].map(({ id }) => id)).toEqual(ids);
    await sendAccessor(world, "cat", AUTHORIZE, ids[0]);
    const lists = [await listed("bob"), await listed("bob", { all: "true" }), await listed("eve")];
    expect(lists.map(({ requests }) => requests.length)).toEqual([2, 3, 0]);
  });

  it("keep a request in their list until they have approved it themselves", async () => {
    await world.policy("own", gated("secret/data/*", 2));
    const { accessor: id } = await hold();
    await sendAccessor(world, "bob", AUTHORIZE, id);
    expect([await listed("bob"), await listed("cat")]).toMatchObject([{ requests: [] }, { requests: [{ id }] }]);
  });

  it("have their steps counted", async () => {
    const { accessor } = await approved();
    await sendAccessor(world, "bob", AUTHORIZE, accessor);
    await sendAccessor(world, "cat", "approvals/refuse", accessor);
    const query = new Map([["format", ["prometheus"]]]);
    const results = await Promise.all(world.nodes.map((node) => node.call("read", "sys/metrics", { query })));
    const page = results.map((result) => (result.kind === "raw" ? Buffer.from(result.body).toString() : "")).join("");
    expect(page.match(/(?<=^strongroom_approval_steps_total).*/gm)?.sort()).toEqual(
      ["approval", "refusal", "request"].map((step) => `{step="${step}"} 1`),
    );
  });

  it("watch requests come and go", async () => {
    const { accessor: id } = await hold();
    const client = await world.stream("sys/approvals/watch", { token: world.tokenOf("bob") });
    expect(await client.take(1)).toMatchObject([{ type: "request", request: { id } }]);
    await sendAccessor(world, "ann", "approvals/withdraw", id);
    const next = await hold();
    expect(await world.time.advanceUntil(client.take(2))).toMatchObject([
      { type: "ended", id },
      { request: { id: next.accessor } },
    ]);
    await client.close();
  });

  it("are notified by a signed webhook, again after a failure", async () => {
    const calls: { headers: IncomingHttpHeaders; body: string }[] = [];
    const server = createServer((request, response) => {
      void text(request).then((body) =>
        response.writeHead(calls.push({ headers: request.headers, body }) === 1 ? 500 : 204).end(),
      );
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const secret = String((await world.write("sys/approvals/webhook", { webhook_url: url }))["webhook_secret"]);
    const { accessor } = await hold("update", "secret/data/db", { body: SECRET });
    await expect
      .poll(() => world.pass(5).then(() => identityRows(world, "approval-notice/")), { timeout: 20_000 })
      .toEqual([]);
    server.close();
    expect(calls).toHaveLength(2);
    for (const { headers, body } of calls) {
      const mac = createHmac("sha256", Buffer.from(secret.slice("whsec_".length), "base64"));
      mac.update(`${accessor}-requested.${String(headers["webhook-timestamp"])}.${body}`);
      expect(headers["webhook-signature"]).toBe(`v1,${mac.digest("base64")}`);
      expect(JSON.parse(body)).toMatchObject({
        type: "approval.requested",
        data: { id: accessor, request_entity: { name: "ann" } },
      });
      expect(body).not.toContain("password");
    }
  });
});

describe("the rows of held requests", () => {
  it("are bounded for one requester, and deleted at their expiry", async () => {
    const large = { data: { value: "x".repeat(128 * 1024) } };
    await expect(hold("update", "secret/data/db", { body: large })).rejects.toThrow("at most 128 KiB");
    const first = await hold();
    for (let i = 1; i < 32; i++) await hold();
    await expect(hold()).rejects.toThrow("32 open requests");
    await sendAccessor(world, "ann", "approvals/withdraw", first.accessor);
    await hold();
    expect(await identityRows(world, "approval/")).toHaveLength(32);
    await expect(unwrap(first)).rejects.toThrow("not valid");
    await world.pass(3600);
    await expect.poll(() => world.pass(1).then(() => identityRows(world, "approval"))).toEqual([]);
  });
});
