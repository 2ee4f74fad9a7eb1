/** The plan of an offboarding ends as its run does. */
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const NARROW = { "sys/offboard/*": "read update sudo", "sys/audit-tail": "read sudo" };
const GATE = 'control_group = { factor "s" { identity { group_names = ["sec"] approvals = 1 } } }';

/** Lea knows a secret with a rotation. With `makesSecretId`, she has also made a secret ID. */
async function open({ makesSecretId = false } = {}) {
  const site = await Site.open();
  await site.write("sys/auth/approle", { type: "approle" });
  await site.write("auth/approle/role/ci", {});
  await site.put("shop/db", { password: "first" });
  await site.write("secret/rotation/shop/db", { period: "720h", key: "password" });
  await site.policy("staff", { ...NARROW, "secret/*": "read update sudo", "auth/approle/*": "update" });
  await site.person("bob");
  const { token: lea } = await site.person("lea", ["staff"]);
  await site.read("secret/data/shop/db", { token: lea });
  if (makesSecretId) await site.write("auth/approle/role/ci/secret-id", {}, { token: lea });
  await site.pass(5);
  const tokens = { lea, root: site.node.rootToken, narrow: await site.token("narrow", NARROW) };
  const both = async (words: string, token: string) => [
    await site.run({ line: `offboard -plan ${words}`, token }),
    await site.run({ line: `offboard ${words}`, token }),
  ];
  return { site, tokens, both };
}

const showing = (code: number, text: string) => ({ code, out: expect.stringContaining(text) });

describe("the plan of an offboarding", () => {
  it.each([
    ["narrow", "auth/approle/role/ci", 3, "Its deletion would fail", "Its deletion has failed"],
    ["narrow", "-destroy-secret-ids lea", 3, "destroy would fail", "destroy has failed"],
    ["narrow", "-adopt-secret-ids lea", 0, "to adopt", "adopted"],
    ["root", "-destroy-secret-ids -rotate lea", 0, "can rotate", "rotated"],
    ["root", "-rotate lea", 3, "Nothing would be rotated", "Nothing was rotated"],
    ["lea", "-self -destroy-secret-ids lea", 3, "destroy would fail", "destroy has failed"],
  ] as const)("ends as the run of %s with %s", async (caller, words, code, planned, done) => {
    const { site, tokens, both } = await open({ makesSecretId: true });
    const shown = (await both(words, tokens[caller])).map((result) => ({ ...result, out: site.shown(result) }));
    expect(shown).toMatchObject([showing(code, planned), showing(code, done)]);
  });

  it.each(["narrow", "root"] as const)("names a rotation in a protected folder that %s cannot make", async (caller) => {
    const { site, tokens, both } = await open();
    expect((await site.run("kv protect secret/shop bob")).code).toBe(0);
    expect(await both("-rotate lea", tokens[caller])).toMatchObject([
      showing(0, "would not be rotated: permission denied"),
      showing(0, "not rotated: permission denied"),
    ]);
  });

  it("says that the run needs an approval", async () => {
    const { site, both } = await open();
    const policy = `path "sys/offboard/*" {\n capabilities = ["read", "update", "sudo"]\n ${GATE.replace("identity", 'controlled_capabilities = ["update"]\n identity')} }
      path "sys/audit-tail" { capabilities = ["read", "sudo"] }`;
    await site.write("sys/policies/acl/gated", { policy });
    expect(await both("lea", (await site.person("eve", ["gated"])).token)).toMatchObject([
      { code: 0, err: expect.stringContaining("needs approval") },
      { code: 2, err: expect.stringContaining("Approval is required") },
    ]);
  });
});
