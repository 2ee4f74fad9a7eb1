import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { identityRows, sendAccessor } from "../testing/scenes/approvals.ts";
import { changeScene, type Edit, editOf, holdChange, sendChange } from "../testing/scenes/changes.ts";
import { wrapOf } from "../testing/test-node.ts";

const [AUTHORIZE, REQUEST, RUN] = ["control-group/authorize", "control-group/request", "approvals/run"];
const STORED = { url: "old", password: "leaked" };

let world: MemoryCluster;
beforeEach(async () => {
  world = await changeScene();
  for (const name of ["dev/db", "prod/db", "pay/db"]) await world.put(name, STORED);
});
afterEach(() => world.close());

const newUrl = (name: string): Promise<Edit> => editOf(world, name, { set: { url: "new" } });
const send = (secrets: unknown, token?: string) => world.code("update", "sys/change", { body: { secrets }, token });
const approve = (id: string, person = "bob") => sendAccessor(world, person, AUTHORIZE, id);
const records = () =>
  world.nodes.flatMap((node) => node.auditRecords()).filter(({ request }) => request !== undefined) as {
    type: string;
    request: Record<string, unknown>;
  }[];

describe("the plan of a change", () => {
  const plan = (secrets: unknown) => world.callAs("ann", "update", "sys/change-plan", { body: { secrets } });
  const planned = () =>
    records().flatMap(({ type, request: { via, operation, path } }) =>
      type === "response" && via === "sys/change-plan" ? [operation, path].join(" ") : [],
    );

  it("is audited once for each secret, whether it passes, waits at a gate or finds a conflict", async () => {
    const [free, gated] = [await newUrl("dev/db"), await newUrl("prod/db")];
    expect(await plan([free])).toMatchObject({ data: { refusal: "", needs_approval: false } });
    expect(await plan([gated])).toMatchObject({ data: { refusal: "", needs_approval: true } });
    await world.put("dev/db", { url: "theirs" });
    expect(await plan([free])).toMatchObject({ data: { refusal: expect.stringContaining("has changed") } });
    expect(planned().sort()).toEqual(["dev/db", "dev/db", "prod/db"].map((name) => `plan secret/data/${name}`));
  });
});

describe("a change", () => {
  it("is audited for each of many secrets if a conflict refuses it", async () => {
    const edits = await Promise.all([...Array.from({ length: 80 }, (_, i) => `dev/${i}`), "dev/db"].map(newUrl));
    await world.put("dev/db", { url: "theirs" });
    await expect(sendChange(world, "ann", edits)).rejects.toThrow("has changed");
    const own = records().filter(({ type, request }) => type === "response" && request["via"] === "sys/change");
    expect(own.map(({ request }) => request["path"])).toEqual(edits.map(({ path }) => path));
  });

  it("sets and removes keys of many secrets, and keeps what others have written to other keys", async () => {
    const edits = [
      await editOf(world, "dev/db", { set: { url: { a: null } }, remove: ["password"] }),
      await editOf(world, "dev/new", { set: { a: 1 } }),
    ];
    await world.write("secret/config", { cas_required: true });
    await sendChange(world, "eve", [await editOf(world, "dev/db", { set: { port: 1 } })]);
    await sendChange(world, "eve", [await editOf(world, "dev/new", { set: { b: 2 } })]);
    expect(await sendChange(world, "ann", edits)).toEqual({
      secrets: [
        { path: "secret/data/dev/db", name: "secret/dev/db", version: 3 },
        { path: "secret/data/dev/new", name: "secret/dev/new", version: 2 },
      ],
    });
    expect(await world.get("dev/db")).toEqual({ url: { a: null }, port: 1 });
    expect(await world.get("dev/new")).toEqual({ a: 1, b: 2 });
  });

  it.each<[string, () => Promise<unknown>]>([
    ['the key "url" has changed', () => world.put("dev/db", { ...STORED, url: "theirs" })],
    ['the key "url" has changed', () => world.put("dev/db", {})],
    ["it was deleted", () => world.call("delete", "secret/data/dev/db")],
    ["it was deleted", () => world.call("delete", "secret/metadata/dev/db")],
    [
      "version 1 is no longer kept",
      () => world.put("dev/db", STORED).then(() => world.write("secret/destroy/dev/db", { versions: [1] })),
    ],
    [
      "version 1 is no longer kept",
      () => world.put("dev/db", STORED).then(() => world.write("secret/delete/dev/db", { versions: [1] })),
    ],
    [
      "version 1 is no longer kept",
      () => world.write("secret/config", { max_versions: 1 }).then(() => world.put("dev/db", STORED)),
    ],
    [
      "version 1 is no longer kept",
      () => world.call("delete", "secret/metadata/dev/db").then(() => world.put("dev/db", { url: "theirs" })),
    ],
  ])("is refused whole if %s (%#)", async (conflict, meanwhile) => {
    const edits = [await newUrl("dev/new"), await newUrl("dev/db")];
    world.time.advance(1000);
    await meanwhile();
    await expect(sendChange(world, "ann", edits)).rejects.toMatchObject({
      code: "check_and_set_mismatch",
      subcode: "change_conflict",
      message: expect.stringContaining(`secret/dev/db: ${conflict}`),
    });
    expect(await world.get("dev/new")).toBeUndefined();
  });

  it("writes on top of a deleted version, and not over a key of a secret that was created meanwhile", async () => {
    await world.call("delete", "secret/data/dev/db");
    const edit = await newUrl("dev/db");
    await sendChange(world, "ann", [edit]);
    expect(await world.get("dev/db")).toEqual({ url: "new" });
    await expect(sendChange(world, "eve", [edit])).rejects.toThrow('the key "url" has changed');
  });

  it("tells an author nothing that she may not read", async () => {
    const edit = await newUrl("dev/db");
    const writer = await world.token("writer", { "secret/data/*": "create update patch" });
    const stranger = await world.token("stranger", { "other/*": "read" });
    const current = 'path "secret/data/*" { capabilities = ["read", "update"] denied_parameters = { version = [] } }';
    const reader = await world.token("reader", current);
    const answers = () => Promise.all([writer, stranger, reader].map((token) => send([edit], token)));
    await world.put("dev/db", { ...STORED, password: "other" });
    const whileSame = await answers();
    await world.put("dev/db", { ...STORED, url: "theirs" });
    expect(await answers()).toEqual(whileSame);
    expect(whileSame.join()).toMatch(/must be able to read it.*permission denied \(write 1.*no longer kept/);
    expect(await send([{ ...edit, path: "nowhere/data/db" }], stranger)).toMatch(/^permission_denied/);
    expect(await send([{ ...edit, version: 0 }], writer)).toContain("must be able to read it");
    await world.write("sys/change", { secrets: [await newUrl("dev/new")] }, { token: writer });
  });

  it("tells an author who may only create a secret nothing of the keys that others have given it", async () => {
    const gate = 'control_group = { factor "f" { identity { group_names = ["ops"] approvals = 1 } } }';
    await world.write("identity/group/name/ops", { member_entity_ids: [world.id("bob")] });
    await world.policy("own", `path "secret/data/drop/*" { capabilities = ["create"] ${gate} }`);
    const guess = (key: string) => [{ path: "secret/data/drop/a", version: 0, set: { [key]: 1 } }];
    const held = [];
    for (const key of ["right", "wrong"]) held.push(await holdChange(world, guess(key), { person: "cat" }));
    await world.put("drop/a", { right: 2 });
    for (const { accessor } of held) {
      const ended = { reason: expect.stringMatching(/secret\/drop\/a: it was created$/) };
      expect(await sendAccessor(world, "cat", REQUEST, accessor)).toMatchObject({ ended });
    }
  });

  it("needs the right to write each secret, and patch is enough", async () => {
    const token = await world.token("patcher", { "secret/data/dev/*": "read patch", "secret/data/prod/*": "read" });
    await world.put("dev/db", { tls: { ca: "a", mode: "full" }, old: 1, kept: 1 });
    const edit = await editOf(world, "dev/db", { set: { tls: { ca: "b" } }, remove: ["old"] });
    expect(await send([edit, await newUrl("prod/db")], token)).toContain("denied (write 2: secret/data/prod/db)");
    await world.write("sys/change", { secrets: [edit] }, { token });
    expect(await world.get("dev/db")).toEqual({ tls: { ca: "b" }, kept: 1 });
  });

  it("refuses a malformed body, and paths without versions", async () => {
    await world.write("sys/mounts/plain", { type: "kv" });
    const edit = await newUrl("dev/db");
    const cases: [unknown, string][] = [
      [{}, "a list of 1 to 500"],
      [Array.from({ length: 501 }, () => edit), "a list of 1 to 500"],
      [[edit, edit], "each secret once"],
      [[{ ...edit, data: {} }], "with the members"],
      [[{ ...edit, path: "secret/data/dev/" }], "path must be"],
      [[{ ...edit, path: "secret/data/../x" }], "(write 1)"],
      [[{ ...edit, version: undefined }], "version must be"],
      [[{ ...edit, created_time: undefined }], "created_time must be"],
      [[{ ...edit, set: [] }], "set must be"],
      [[{ ...edit, remove: [1] }], "remove must be"],
      [[{ ...edit, remove: ["url"] }], "both set and removed"],
      [[{ ...edit, path: "plain/db" }], "engines with versions"],
      [[{ ...edit, path: "secret/metadata/dev/db" }], "engines with versions"],
      [[{ ...edit, path: "sys/mounts/x" }], "only the secrets of KV mounts"],
    ];
    for (const [secrets, problem] of cases) expect(await send(secrets)).toContain(problem);
    expect(await world.get("dev/db")).toEqual(STORED);
  });

  it("takes 500 secrets, also behind a gate", async () => {
    const edits = Array.from({ length: 500 }, (_, i) => ({ path: `secret/data/prod/${i}`, version: 0, set: { i } }));
    const { accessor } = await holdChange(world, edits);
    expect((await approve(accessor))["applied"]).toHaveLength(500);
    expect(await world.get("prod/499")).toEqual({ i: 499 });
  });
});

describe("a held change", () => {
  it("waits whole for the approvers of every gate, and the last approval applies it", async () => {
    const names = ["dev/db", "prod/db", "pay/db"];
    const { accessor: id } = await holdChange(world, await Promise.all(names.map(newUrl)));
    const watch = await world.stream("sys/approvals/watch?mine=true", { token: world.tokenOf("ann") });
    expect(await watch.take(1)).toMatchObject([{ request: { id, state: "pending", apply_on_approval: true } }]);
    expect(await approve(id)).toMatchObject({ state: "pending" });
    expect(await world.get("dev/db")).toEqual(STORED);
    const applied = names.map((name) => ({ name: `secret/${name}`, version: 2 }));
    const done = { state: "done", applied, effect: { title: "Change 3 secrets in secret/" } };
    expect(await approve(id, "cat")).toMatchObject(done);
    for (const name of names) expect(await world.get(name)).toEqual({ ...STORED, url: "new" });
    expect(await sendAccessor(world, "ann", REQUEST, id)).toMatchObject(done);
    expect(await world.time.advanceUntil(watch.take(1))).toMatchObject([{ request: done }]);
    await watch.close();
    expect(await sendAccessor(world, "ann", RUN, id)).toMatchObject({ secrets: applied });
    await expect(sendAccessor(world, "ann", RUN, id)).rejects.toMatchObject({ subcode: "request_done" });
    expect(await identityRows(world, "approval-payload")).toEqual([]);
  });

  it("names its author and its approver in the audit record", async () => {
    await approve((await holdChange(world, [await newUrl("prod/db")])).accessor);
    const writes = records().filter(({ type, request }) => type === "response" && request["via"] !== undefined);
    const auth = { entity_id: world.id("ann") };
    const approvers = [{ entity_id: world.id("bob"), entity_name: "bob" }];
    expect(writes).toHaveLength(2);
    expect(writes.find(({ request }) => request["held"])).toMatchObject({ auth, request: { via: "sys/change" } });
    const applied = writes.find(({ request }) => !request["held"]);
    expect(applied).toMatchObject({ auth, request: { path: "secret/data/prod/db", approved_by: approvers } });
    expect(applied?.request).not.toHaveProperty("client_token");
    expect(JSON.stringify(records())).not.toMatch(/"new"|leaked/);
    const { versions } = await world.read("secret/metadata/prod/db");
    expect(versions).toMatchObject({ 2: { created_by: auth } });
  });

  it("does not bring back a value that was replaced while it waited", async () => {
    const { accessor: id } = await holdChange(world, [await newUrl("prod/new"), await newUrl("prod/db")]);
    await world.put("prod/db", { ...STORED, url: "theirs" });
    const ended = { entity_id: "", reason: expect.stringContaining('secret/prod/db: the key "url" has changed') };
    expect(await approve(id)).toMatchObject({ state: "withdrawn", ended });
    expect(await world.get("prod/new")).toBeUndefined();
  });

  it("outlasts the version that its author saw, if its own keys stay", async () => {
    const { accessor: id } = await holdChange(world, [await newUrl("prod/db")]);
    await world.put("prod/db", { ...STORED, password: "fresh" });
    await world.write("secret/destroy/prod/db", { versions: [1] });
    await approve(id);
    expect(await world.get("prod/db")).toEqual({ url: "new", password: "fresh" });
  });

  it.each<[string, boolean, () => Promise<unknown>]>([
    ["logs out", true, () => world.callAs("ann", "update", "auth/token/revoke-self")],
    ["loses her share", false, () => world.call("delete", "sys/shares/secret/editor:ann")],
    ["is denied one secret", false, () => world.policy("own", { "secret/data/prod/db": "deny" })],
    ["loses her login", false, () => world.call("delete", "auth/userpass/users/ann")],
    ["meets a further gate", false, () => world.write("sys/shares/secret/dev/approver:cat")],
  ])("whose author %s: applied is %s", async (_event, isApplied, meanwhile) => {
    const { accessor: id } = await holdChange(world, [await newUrl("dev/db"), await newUrl("prod/db")]);
    await meanwhile();
    const result = isApplied ? { state: "done" } : { state: "withdrawn", ended: { entity_id: "" } };
    expect(await approve(id)).toMatchObject(result);
    expect(await world.get("dev/db")).toMatchObject({ url: isApplied ? "new" : "old" });
    const written = records().filter(({ type, request }) => type === "response" && request["approved_by"]);
    expect(written.some((record) => !("error" in record))).toBe(isApplied);
  });

  it("is not applied if its author loses her share during the last approval", async () => {
    const { accessor: id } = await holdChange(world, [await newUrl("prod/db")]);
    world.beforeNextCommit(() => world.call("delete", "sys/shares/secret/editor:ann"));
    expect(await approve(id)).toMatchObject({ state: "withdrawn" });
    expect(await world.get("prod/db")).toEqual(STORED);
  });

  it("outlasts the token of its author, but not her offboarding", async () => {
    await world.write("auth/userpass/users/eve", { token_ttl: "1m" });
    const { token } = await world.logInAs("eve");
    const body = { secrets: [await newUrl("prod/new")], apply_on_approval: true };
    const expiring = wrapOf(await world.call("update", "sys/change", { body, token }));
    const leaving = await holdChange(world, [await newUrl("prod/db")]);
    await world.pass(3600);
    await world.write("sys/offboard/ann");
    expect(await approve(expiring.accessor)).toMatchObject({ state: "done" });
    await expect(approve(leaving.accessor)).rejects.toThrow("the requester is disabled or deleted");
    expect(await world.get("prod/db")).toEqual(STORED);
  });

  it("waits for its author to unwrap it during an upgrade, unless she has asked otherwise", async () => {
    const edit = await newUrl("prod/db");
    await world.lowerVersion();
    const [first, second] = [
      await holdChange(world, [edit], { applies: false }),
      await holdChange(world, [edit], { applies: false }),
    ];
    const unwrap = (token: string) => world.write("sys/wrapping/unwrap", {}, { token });
    await expect(unwrap(first.token)).rejects.toMatchObject({ subcode: "approvals_missing" });
    for (const { accessor } of [first, second]) expect(await approve(accessor)).toMatchObject({ state: "approved" });
    expect(await world.get("prod/db")).toEqual(STORED);
    expect(await unwrap(first.token)).toMatchObject({ secrets: [{ version: 2 }] });
    expect(await sendAccessor(world, "ann", REQUEST, first.accessor)).toMatchObject({ applied: [{ version: 2 }] });
    await expect(unwrap(second.token)).rejects.toThrow(/has ended, because.*the key "url" has changed/);
    expect(await sendAccessor(world, "ann", REQUEST, second.accessor)).toMatchObject({ state: "withdrawn" });
  });

  it("is refused in place of being held if it has a conflict, or its client cannot wait", async () => {
    const edit = await newUrl("prod/db");
    const headers = { "strongroom-gate": ["refuse"] };
    await expect(sendChange(world, "ann", [edit], { headers })).rejects.toMatchObject({ subcode: "approval_required" });
    await world.put("prod/db", {});
    await expect(holdChange(world, [edit])).rejects.toMatchObject({ subcode: "change_conflict" });
    expect(await identityRows(world, "approval")).toEqual([]);
  });

  it("reaches the secrets of a namespace below its author's", async () => {
    const gate = `control_group = { factor "f" { identity { group_names = ["ops"] approvals = 1 } } }`;
    await world.write("sys/namespaces/team");
    await world.write("team/sys/mounts/kv", { type: "kv-v2" });
    await world.write("identity/group/name/ops", { member_entity_ids: [world.id("bob")] });
    const approves = 'path "sys/control-group/authorize" { capabilities = ["update"] }';
    await world.policy("own", `path "team/kv/data/*" { capabilities = ["create"] ${gate} } ${approves}`);
    const body = { secrets: [{ path: "kv/data/db", version: 0, set: { a: 1 } }], apply_on_approval: true };
    const { accessor } = wrapOf(await world.callAs("ann", "update", "sys/change", { body, namespace: "team" }));
    const secrets = [{ name: "team/kv/db", kind: "added" }];
    expect(await approve(accessor)).toMatchObject({ state: "done", effect: { title: "Create team/kv/db", secrets } });
    expect(await world.read("team/kv/data/db")).toMatchObject({ data: { a: 1 } });
  });
});
