/** What a restore means for held requests and for due secrets. */
import { expect, it } from "vitest";
import { HOLD, restored, works } from "./restored-site.ts";
import { Site } from "./site.ts";

it.each([
  ["ignores a request that still waits at a gate", false],
  ["counts a held request that was approved and run", true],
])("%s", async (_title, isRun) => {
  const old = await Site.open();
  const gate = 'control_group = { factor "security" { identity { group_names = ["security"] approvals = 1 } } }';
  const paths = ["secret/data/plain", "secret/data/wrapped", "sys/leases/revoke-prefix/auth/userpass/login/eve"];
  const rules = paths.map((path) => `path "${path}" { capabilities = ["create", "update", "sudo"] ${gate} }`);
  await old.write("sys/policies/acl/gated", { policy: rules.join("\n") });
  await old.policy("approver", { "sys/control-group/authorize": "update" });
  const [ann, bob] = [await old.person("ann", ["gated"]), await old.person("bob", ["approver"])];
  const eve = await old.person("eve");
  await old.write("identity/group", { name: "security", member_entity_ids: [bob.id] });
  const { site, reconcile, tasks } = await restored(old, async () => {
    for (const line of ["kv put secret/plain a=1", "kv put -wrap-ttl=1h secret/wrapped a=1", `write -f ${paths[2]}`])
      await old.run({ line: line.replace(/put|write/, "$& -approval-reason=test"), token: ann.token });
    const { requests } = await old.read<{ requests: { id: string }[] }>("sys/approvals", { token: bob.token });
    expect(requests).toHaveLength(3);
    for (const { id } of isRun ? requests : []) {
      await old.write("sys/control-group/authorize", { accessor: id }, { token: bob.token });
      await old.run({ line: `approvals run ${id}`, token: ann.token });
    }
  });
  await reconcile();
  expect({
    lost: (await tasks()).filter((task) => task.includes("secret/data/")).length,
    isRevoked: !(await works(site.read("auth/token/lookup-self", { token: eve.token }))),
  }).toEqual({ lost: isRun ? 2 : 0, isRevoked: isRun });
});

it("keeps expiring from an all-clear until the secrets that a leaver knew are dealt with", async () => {
  const old = await Site.open();
  await old.put("db");
  await old.write("sys/namespaces/team");
  await old.policy("reader", { "secret/data/db": "read" });
  const [mia, ann] = [await old.person("mia", ["reader"]), await old.person("ann", ["reader"])];
  await old.read("secret/data/db", { token: mia.token });
  const { site, reconcile } = await restored(old, () => old.write("sys/offboard/mia"));
  const expiring = async () => site.shown(await site.run({ line: "expiring -within=1s", token: ann.token }));
  const doubt = /^! WARNING! .*restore.*\nNothing was found within 1s, but the list may be incomplete\.$/;
  expect(await expiring()).toMatch(doubt);
  expect(site.shown(await site.run("expiring -within=1s -namespace=team"))).toMatch(doubt);
  await reconcile();
  expect(await expiring()).toMatch(doubt);
  await site.run(`${HOLD} done secret/data/db`);
  expect(await expiring()).toBe("Nothing needs attention within 1s, among the objects that this token may read.");
});

it.each(["run", "refuse", "withdraw"])("does not revive a request that `approvals %s` has ended", async (step) => {
  const old = await Site.open();
  await old.put("db");
  const gate = 'control_group = { factor "security" { identity { group_names = ["security"] approvals = 1 } } }';
  await old.write("sys/policies/acl/gated", { policy: `path "secret/data/db" { capabilities = ["read"] ${gate} }` });
  await old.policy("approver", { "sys/control-group/authorize": "update" });
  const [ann, bob] = [await old.person("ann", ["gated"]), await old.person("bob", ["approver"])];
  await old.write("identity/group", { name: "security", member_entity_ids: [bob.id] });
  const ask = async (at: Site) => {
    await at.run({ line: "kv get -approval-reason=test secret/db", token: ann.token });
    const { requests } = await at.read<{ requests: { id: string }[] }>("sys/approvals", { token: bob.token });
    return { accessor: requests[0]?.id };
  };
  const approved = await ask(old);
  await old.write("sys/control-group/authorize", approved, { token: bob.token });
  const pending = await ask(old);
  const { token } = step === "refuse" ? bob : ann;
  const { site, reconcile } = await restored(old, () => old.write(`sys/approvals/${step}`, approved, { token }));
  await reconcile();
  const ended = "has ended, because the cluster was restored";
  await expect(site.write("sys/approvals/run", approved, { token: ann.token })).rejects.toThrow(ended);

  await site.write("sys/control-group/authorize", pending, { token: bob.token });
  expect(await works(site.write("sys/approvals/run", pending, { token: ann.token }))).toBe(true);
});

it("keeps expiring from an all-clear while a mark is lost", async () => {
  const old = await Site.open();
  await old.put("db");
  const ann = await old.person("ann");
  const { site, reconcile, tasks } = await restored(old, () => old.write("sys/expiring/mark/secret/data/db"));
  await reconcile();
  expect(site.shown(await site.run({ line: "expiring -within=1s", token: ann.token }))).toContain("may be incomplete");
  expect(await tasks()).toContain("password sys/expiring/mark/secret/data/db");
});
