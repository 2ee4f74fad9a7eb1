/** A share rests on objects and not on their names, and the list of a folder says what the evaluator answers. */

import { storedWithout } from "@strongroom/system/testing";
import { accessTo, roleText, share } from "@strongroom/workflows/shares";
import { describe, expect, it } from "vitest";
import { ALL, Office, rule } from "./office.ts";
import { DB, editor, PROD, SHOP, viewer, withAnn } from "./shop.ts";

const POLICY = "sys/policies/acl/ci";
const remove = (office: Office, path: string) => office.api.send({ operation: "delete", path });

describe("a share with a policy", () => {
  async function shared(ttl = 0, lacking: readonly string[] = []): Promise<Office> {
    const office = await Office.open();
    await storedWithout(lacking, () => office.write(POLICY, { policy: "# first", ttl }));
    await office.person("bob", "ci");
    await share(office.api, viewer("policy:ci"));
    expect(await office.tries("bob", "read", DB)).toBe("allowed");
    return office;
  }

  it.each(["is deleted", "expires", "has no incarnation in its row"])(
    "does not return with the name of one that %s",
    async (end) => {
      const isOld = end === "has no incarnation in its row";
      const office = await shared(end === "expires" ? 60 : 0, isOld ? ["incarnation"] : []);
      await office.write(POLICY, { policy: "# second", ...(end === "expires" && { ttl: 60 }) });
      expect(await office.tries("bob", "read", DB)).toBe("allowed");
      if (end === "expires") office.cluster.time.advance(61_000);
      else await remove(office, POLICY);
      await office.write(POLICY, { policy: "# first" });
      expect([await office.tries("bob", "read", DB), await office.objects()]).toEqual(["denied", []]);
      await share(office.api, viewer("policy:ci", PROD));
      expect([await office.tries("bob", "read", DB), await office.objects()]).toEqual([
        "denied",
        ["secret/shop/prod/viewer:policy:ci"],
      ]);
    },
  );

  it("is listed with the policy's expiry, also after that has changed", async () => {
    const office = await shared(3600);
    for (const ttl of [3600, 60, 0]) {
      await office.write(POLICY, { policy: "# first", ttl });
      const { expiration = "never" } = (await office.read(POLICY)) ?? {};
      expect((await accessTo(office.api, SHOP)).shares).toMatchObject([{ name: "ci", end: expiration }]);
    }
  });
});

describe("a share that needs its giver's expiring policy", () => {
  const INCIDENT = { policy: rule("*", ALL), ttl: "1h" };

  it.each([
    ["is deleted", ""],
    ["is deleted and written again", ""],
    ["expires earlier", ""],
    ["is deleted", "team/"],
  ])("ends when that %s (%s)", async (end, namespace) => {
    const office = await withAnn(namespace);
    await office.write(POLICY, INCIDENT);
    await office.person("lea", "ci");
    await share(office.as("lea"), editor("ann"));
    await office.write(POLICY, { ...INCIDENT, ttl: end === "expires earlier" ? "1m" : "2h" });
    expect(await office.tries("ann", "read", DB)).toBe("allowed");
    if (end === "expires earlier") {
      expect((await accessTo(office.api, SHOP)).shares[0]?.end).toBe((await office.read(POLICY))?.["expiration"]);
      office.cluster.time.advance(61_000);
    } else await remove(office, POLICY);
    if (end === "is deleted and written again") await office.write(POLICY, INCIDENT);
    expect([await office.tries("ann", "read", DB), await office.objects()]).toEqual(["denied", []]);
  });

  it("ends with that policy of an enclosing namespace", async () => {
    const office = await withAnn("team/");
    const { cluster } = office;
    await cluster.write(POLICY, INCIDENT);
    const { token } = await cluster.createToken({ policies: ["ci"] });
    await share(office.as(token), editor("ann"));
    expect(await office.tries("ann", "read", DB)).toBe("allowed");
    await cluster.call("delete", POLICY);
    expect(await office.tries("ann", "read", DB)).toBe("denied");
  });
});

describe("the list of a folder", () => {
  it.each(["user", "entity", "group", "policy"])("says what a policy of the %s denies an editor", async (source) => {
    const office = await withAnn();
    await office.policy("closed", rule("secret/+/shop/prod/*", ["deny"]));
    await office.person("bob", ...(source === "user" || source === "policy" ? ["closed"] : []));
    if (source === "entity")
      await office.write(`identity/entity/id/${office.ids.get("bob")}`, { policies: ["closed"] });
    if (source === "group") await office.group("careful", ["closed"], "bob");
    const name = { group: "careful", policy: "policy:closed" }[source] ?? "bob";
    for (const each of ["ann", name]) await share(office.api, editor(each));
    const listed = async (at: typeof SHOP) =>
      (await accessTo(office.api, at)).shares.map(roleText).sort((a, b) => a.length - b.length);
    expect(await listed(SHOP)).toEqual(["editor", "editor, except secret/shop/prod/*"]);
    expect(await listed(PROD)).toEqual(["editor", "editor, but denied"]);
  });

  it("calls a share of a subfolder denied only if that subfolder is", async () => {
    const office = await Office.open();
    await office.policy("closed", rule("secret/+/team/a/*", ["deny"]));
    await office.person("bob", "closed");
    const team = { ...SHOP, path: "secret/team/" };
    for (const name of ["a/", "b/"]) await share(office.api, viewer("bob", { ...team, path: team.path + name }));
    expect((await accessTo(office.api, team)).shares.map(roleText)).toEqual(["viewer, but denied", "viewer"]);
  });
});
