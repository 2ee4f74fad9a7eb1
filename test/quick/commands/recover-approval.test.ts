import { expect, it } from "vitest";
import { Site } from "./site.ts";

const GATE = 'control_group = { factor "s" { identity { group_names = ["sec"] approvals = 1 } } }';

/** Of the secrets in `secret/r/`, `a` and `b` were deleted after the snapshot. Bob approves what Ann recovers. */
async function guarded(guard: "gate" | "protection") {
  const site = await Site.open();
  for (const name of ["a", "b", "equal"]) await site.put(`r/${name}`, { value: "saved" });
  const recover = `recover -snapshot-id=${await site.loadSnapshot()}`;
  for (const name of ["a", "b"]) await site.data("delete", `secret/metadata/r/${name}`);
  await site.policy("lister", { "secret/metadata/r/*": "list" });
  const policy = `path "secret/data/r/*" { capabilities = ["read", "recover"] ${guard === "gate" ? GATE : ""} }`;
  await site.write("sys/policies/acl/rescuer", { policy });
  await site.policy("approver", { "sys/control-group/authorize": "update" });
  const ann = await site.person("ann", ["lister", "rescuer"]);
  const bob = await site.person("bob", ["approver"]);
  await site.write("identity/group", { name: "sec", member_entity_ids: [bob.id] });
  if (guard === "protection") await site.run("kv protect secret/r bob");
  const approvals = () => site.session({ line: "approvals list", token: bob.token });
  return { site, recover, ann, bob, approvals };
}

it.each(["gate", "protection"] as const)("plans past a %s, and asks only for what it would write", async (guard) => {
  const { site, recover, ann, bob, approvals } = await guarded(guard);
  const asAnn = (words: string) => site.run({ line: `${recover} ${words}`, token: ann.token });
  const none = await approvals();
  for (const words of ["-plan secret/r/", "-plan -approval-reason=x secret/r/", "-plan secret/r/a"]) {
    expect(await asAnn(words)).toEqual({
      code: 0,
      out: expect.stringContaining("Would recover: secret/r/a (needs approval)"),
      err: expect.stringContaining("This change needs approval"),
    });
  }
  expect(await asAnn("secret/r/")).toMatchObject({ code: 2, err: expect.stringContaining("-approval-reason") });
  expect(await approvals()).toBe(none);

  const { code, err } = await asAnn("-approval-reason=x secret/r/");
  const commands = err.match(/approvals approve \S+/g) ?? [];
  expect([code, commands.length]).toEqual([3, 2]);
  for (const line of commands) await site.run({ line, token: bob.token });
  expect([await site.get("r/a"), await site.get("r/b")]).toEqual([{ value: "saved" }, { value: "saved" }]);
});

it("holds no plan of any client, and lets none compare two secrets behind a gate", async () => {
  const { site, recover, ann } = await guarded("gate");
  await site.write("sys/policies/acl/reader", { policy: 'path "secret/data/r/a" { capabilities = ["read"] }' });
  const { token } = await site.person("eve", ["rescuer", "reader"]);
  const url = `${site.address}/v1/secret/data/r/equal?recover_snapshot_id=${recover.split("=")[1]}:plan`;
  const plan = async (from: string, query = "") =>
    (await fetch(url + query, { method: "PUT", headers: { "X-Vault-Token": from } })).json();
  expect(await plan(ann.token)).toMatchObject({ wrap_info: null, data: { found: "equal", needs_approval: true } });
  expect(await plan(token, "&recover_source_path=secret/data/r/a")).toMatchObject({ data: { found: "different" } });
});

it("names the protection that refuses root, and reports an emergency only for the run", async () => {
  const { site, recover, approvals } = await guarded("protection");
  const none = await approvals();
  for (const words of ["-plan secret/r/", "secret/r/"]) {
    const { code, err } = await site.run(`${recover} ${words}`);
    expect([code, err]).toEqual([
      2,
      expect.stringMatching(/^The server refuses: secret\/r\/ is protected.*-emergency.*\n$/),
    ]);
  }
  for (const path of ["secret/r/", "secret/r/a"])
    expect(await site.run(`${recover} -plan -emergency=why ${path}`)).toMatchObject({ code: 0, err: "" });
  expect(await approvals()).toBe(none);
  await site.run(`${recover} -emergency=why secret/r/`);
  expect(await approvals()).toMatch(/emergency/i);
});
