/** What a client of Vault's API, which knows nothing of gates, gets for a request that one holds. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const GATE = 'control_group = { factor "security" { identity { group_names = ["security"] approvals = 1 } } }';
const POLICY = `
path "secret/data/db" { capabilities = ["read", "update", "patch", "delete"] ${GATE} }
path "secret/data/new" { capabilities = ["create"] ${GATE} }
path "sys/policies/acl/old" { capabilities = ["delete"] ${GATE} }
path "sys/control-group/authorize" { capabilities = ["update"] }`;
const VALUE = { data: { password: "second" } };

interface Body {
  readonly errors?: readonly string[];
  readonly wrap_info: { readonly accessor: string; readonly token?: string };
}

async function open() {
  const site = await Site.open();
  await site.put("db", { password: "first" });
  await site.policy("old", { "secret/data/old": "read" });
  await site.write("sys/policies/acl/people", { policy: POLICY });
  const [ann, bob] = [await site.person("ann", ["people"]), await site.person("bob", ["people"])];
  await site.write("identity/group", { name: "security", member_entity_ids: [bob.id] });
  const send = async (method: string, path: string, body?: object, more: Record<string, string> = {}) => {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const headers = { "x-vault-token": ann.token, "content-type": type, ...more };
    const response = await fetch(`${site.address}/v1/${path}`, { method, headers, body: JSON.stringify(body) ?? null });
    const subcode = response.headers.get("strongroom-subcode");
    return { status: response.status, subcode, body: JSON.parse((await response.text()) || "null") as Body };
  };
  const approve = (accessor: string) =>
    send("POST", "sys/control-group/authorize", { accessor }, { "x-vault-token": bob.token });
  const state = async () => [
    (await site.run("kv get -field=password secret/db")).out,
    (await site.run("policy list")).out,
  ];
  return { site, send, approve, state };
}

describe("a held write", () => {
  it.each([
    ["DELETE", "sys/policies/acl/old", undefined],
    ["DELETE", "secret/data/db", undefined],
    ["PUT", "secret/data/db", VALUE],
    ["PATCH", "secret/data/db", VALUE],
  ])("is an error with its ID, and runs once it is approved: %s %s", async (method, path, sent) => {
    const { send, approve, state } = await open();
    const before = await state();
    const { body, ...head } = await send(method, path, sent);
    const { accessor } = body.wrap_info;
    expect(head).toEqual({ status: 403, subcode: "request_held" });
    expect(body.wrap_info).toEqual({ accessor });
    expect(body.errors).toEqual([expect.stringMatching(`^This request has not run.*ID ${accessor}.*X-Vault-Wrap-TTL`)]);
    expect(await state()).toEqual(before);
    await approve(accessor);
    expect((await send("POST", "sys/approvals/run", { accessor })).status).toBeLessThan(300);
    expect(await state()).not.toEqual(before);
  });

  it("is the same error when it is repeated with its idempotency key", async () => {
    const { site, send } = await open();
    const time = site.time.wallMs().toString(16).padStart(12, "0");
    const key = { "idempotency-key": `${time.slice(0, 8)}-${time.slice(8)}-7000-8000-000000000001` };
    const first = await send("PUT", "secret/data/db", VALUE, key);
    const { wrap_info: held } = first.body;
    expect(await send("PUT", "secret/data/db", VALUE, key)).toMatchObject({ status: 403, body: { wrap_info: held } });
  });

  it("is an error as a change too, unless the last approval is to apply it", async () => {
    const { send } = await open();
    const secrets = [{ path: "secret/data/new", version: 0, set: VALUE.data }];
    expect(await send("POST", "sys/change", { secrets })).toMatchObject({ status: 403, subcode: "request_held" });
    expect((await send("POST", "sys/change", { secrets, apply_on_approval: true })).status).toBe(200);
  });

  it("gets a wrapping token if it asks for one, as a read always does", async () => {
    const { send, approve, state } = await open();
    const token = expect.any(String);
    expect(await send("GET", "secret/data/db")).toMatchObject({ status: 200, body: { wrap_info: { token } } });
    const { status, body } = await send("PUT", "secret/data/db", VALUE, { "x-vault-wrap-ttl": "1h" });
    expect(status).toBe(200);
    await approve(body.wrap_info.accessor);
    await send("POST", "sys/wrapping/unwrap", { token: body.wrap_info.token });
    expect(await state()).toContain("second");
  });
});

describe("a command that writes secrets", () => {
  it("exits with 3 when it is held, and its approval applies it", async () => {
    const site = await Site.open();
    const all = 'capabilities = ["create", "read", "update", "patch", "delete", "list"]';
    const writes = GATE.replace(
      "identity",
      'controlled_capabilities = ["create", "update", "patch", "delete"] identity',
    );
    await site.write("sys/policies/acl/writer", { policy: `path "secret/*" { ${all} ${writes} }` });
    await site.policy("approver", { "sys/control-group/authorize": "update" });
    const [ann, bob] = [await site.person("ann", ["writer"]), await site.person("bob", ["approver"])];
    await site.write("identity/group", { name: "security", member_entity_ids: [bob.id] });
    const steps: readonly (readonly [line: string, check: string, shown: string])[] = [
      ["put % secret/a/db k=1", "get -field=k secret/a/db", "1"],
      ["patch % secret/a/db k=2", "get -field=k secret/a/db", "2"],
      ["rollback % -version=1 secret/a/db", "get -field=k secret/a/db", "1"],
      ["delete % secret/a/db", "get -field=k secret/a/db", ""],
      ["undelete % -versions=3 secret/a/db", "get -field=k secret/a/db", "1"],
      ["destroy % -versions=2 secret/a/db", "get -field=k -version=2 secret/a/db", ""],
      ["metadata put % -max-versions=7 secret/a/db", "metadata get -field=max_versions secret/a/db", "7"],
      ["copy % secret/a/db secret/a/copy", "get -field=k secret/a/copy", "1"],
      ["move % secret/a/ secret/b/", "get -field=k secret/b/copy", "1"],
      ["rotation set % -period=48h -key=k secret/b/db", "rotation get -field=key secret/b/db", "k"],
      ["rotate % secret/b/db", "metadata get -field=current_version secret/b/db", "4"],
      ["metadata delete % secret/b/copy", "get -field=k secret/b/copy", ""],
    ];
    for (const [line, check, shown] of steps) {
      const held = await site.run({ line: `kv ${line.replace("%", "-approval-reason=why")}`, token: ann.token });
      expect(held, line).toMatchObject({ code: 3, err: expect.stringContaining("The last approval applies it") });
      expect((await site.run(`kv ${check}`)).out, line).not.toBe(shown);
      const approved = await site.run({ line: /use: strongroom (.*)/.exec(held.err)?.[1] ?? "", token: bob.token });
      expect(approved, line).toMatchObject({ code: 0, out: expect.stringMatching(/State +applied/) });
      expect((await site.run(`kv ${check}`)).out, line).toBe(shown);
    }
  });
});
