/** Access that a restore has brought back can leave traces that outlive it, so a task leads to the requests of that time. */
import { expect, it } from "vitest";
import { HOLD, restored } from "./restored-site.ts";
import { Site } from "./site.ts";

/** Runs the search that the task names. */
async function review(site: Site): Promise<string> {
  const { out } = await site.run(`${HOLD} status`);
  return (await site.run(/Run: strongroom (audit search -since=.*)/.exec(out)?.[1] ?? "no search")).out;
}

it.each<[string, (token: string, accessor: string) => readonly [string, Record<string, string>]]>([
  ["its value", (token) => ["auth/token/revoke", { token }]],
  ["its accessor", (_token, accessor) => ["auth/token/revoke-accessor", { accessor }]],
  ["a prefix", () => ["sys/leases/revoke-prefix/auth/token/create-orphan", {}]],
])("leads to the orphan of a token that was revoked by %s", async (_title, revocation) => {
  const old = await Site.open();
  const { token, accessor } = await old.logIn("auth/token/create-orphan", {});
  const { site, reconcile, isReviewOpen } = await restored(old, () => old.write(...revocation(token, accessor)));
  await site.logIn("auth/token/create-orphan", {}, { token });
  await reconcile();
  expect(await review(site)).toContain("auth/token/create-orphan");
  expect(await site.read("sys/storage/raft/hold")).toMatchObject({ access_reconciled: false });

  await site.run(`${HOLD} done since-restore`);
  await reconcile();
  expect(await isReviewOpen()).toBe(false);
  expect(await site.read("sys/storage/raft/hold")).toMatchObject({ access_reconciled: true });
});

it("names the tokens that it has revoked again in a form that narrows the search", async () => {
  const old = await Site.open();
  const { token } = await old.logIn("auth/token/create-orphan", {});
  const { site, reconcile } = await restored(old, () => old.write("auth/token/revoke", { token }));
  await site.logIn("auth/token/create-orphan", {}, { token });
  const [, name = ""] = /"name": ?"([^"]+)"/.exec(await reconcile(undefined, "-format=json ")) ?? [];
  const { out, err } = await site.run(`audit search -client=${name}`);
  expect(out, name + err).toContain("auth/token/create-orphan");
  expect(out).not.toContain("sys/storage/raft/hold");
});

it("leads to the login of a deleted user, also after the reconciliation", async () => {
  const old = await Site.open();
  await old.person("hal");
  const { site, reconcile } = await restored(old, () => old.data("delete", "auth/userpass/users/hal"));
  expect(await reconcile()).toMatch(/withdrawn: auth.userpass.users.hal .*access: since-restore/s);
  await site.person("hal");
  expect(await review(site)).toContain("auth/userpass/login/hal");
});

it("leads to a write by a policy that had been narrowed", async () => {
  const old = await Site.open();
  await old.policy("lead", { "sys/policies/acl/staff": "create update" });
  const { token } = await old.logIn("auth/token/create-orphan", { policies: ["lead"] });
  const { site, reconcile } = await restored(old, () => old.policy("lead", { a: "read" }));
  await reconcile();
  await site.write("sys/policies/acl/staff", { policy: 'path "*" { capabilities = ["read"] }' }, { token });
  expect(await review(site)).toContain("sys/policies/acl/staff");
});

it("asks for no review if only values are lost", async () => {
  const old = await Site.open();
  const { reconcile, tasks, isReviewOpen } = await restored(old, () => old.put("db"));
  await reconcile();
  expect(await tasks()).toContain("write secret/data/db");
  expect(await isReviewOpen()).toBe(false);
});

it("warns of a task that further records add, and asks for the review again", async () => {
  const old = await Site.open();
  for (const name of ["hal", "ivy"]) await old.person(name);
  const { site, reconcile, isReviewOpen } = await restored(old, async () => {
    for (const name of ["hal", "ivy"]) await old.data("delete", `auth/userpass/users/${name}`);
  });
  await reconcile((line) => (line.includes("users/hal") ? "" : line));
  for (const isNew of [true, false]) {
    await site.run(`${HOLD} done since-restore`);
    const shown = await reconcile();
    expect(shown).toMatch(/users.hal .*\n.*skip it if/);
    expect(shown).not.toMatch(/users.ivy .*\n.*skip it if/);
    expect(await isReviewOpen()).toBe(isNew);
  }
});

it("asks for the review again when further records add a revocation", async () => {
  const old = await Site.open();
  const [ann, bob] = [await old.person("ann"), await old.person("bob")];
  const { site, reconcile, isReviewOpen } = await restored(old, async () => {
    await old.write("auth/token/revoke", { token: ann.token });
    await old.write("auth/token/revoke-self", {}, { token: bob.token });
  });
  await reconcile((line) => (line.includes("revoke-self") ? "" : line));
  await site.run(`${HOLD} done since-restore`);
  expect(await isReviewOpen()).toBe(false);
  await reconcile();
  expect(await isReviewOpen()).toBe(true);
});
