/** An editor whom a narrower rule of another policy limits in a subfolder, for which the share then needs a rule too. */
import { accessTo, requireApproval, share } from "@strongroom/sharing";
import { describe, expect, it } from "vitest";
import { rule } from "./office.ts";
import { DB, editor, PROD, PROD_DB, SHOP, viewer, withAnn } from "./shop.ts";

describe.each(["secret/data/shop/prod/*", "secret/data/shop/pr*"])("a rule that lets bob only read %s", (pattern) => {
  async function withBob() {
    const office = await withAnn();
    await office.policy("narrow", rule(pattern, ["read"]));
    await office.person("bob", "narrow");
    await office.group("staff", [], "ann", "bob");
    await office.group("support", []);
    const writes = async (who: string) => [
      await office.tries(who, "update", DB),
      await office.tries(who, "update", PROD_DB),
    ];
    return { api: office.api, writes };
  }

  it.each([
    ["before", [viewer("support", PROD), editor("bob")]],
    ["after", [editor("bob"), viewer("support", PROD)]],
  ] as const)("still applies if the subfolder is shared with others %s", async (_, wishes) => {
    const { api, writes } = await withBob();
    for (const wish of wishes) await share(api, wish);
    expect([await writes("bob"), (await accessTo(api, SHOP)).notes]).toEqual([["allowed", "denied"], []]);
  });

  it("still applies in a group of editors, none of which can then become a viewer there", async () => {
    const { api, writes } = await withBob();
    await share(api, editor("staff"));
    await expect(share(api, viewer("ann", PROD))).rejects.toThrow("of the policy narrow limits userpass-bob");
    await share(api, viewer("support", PROD));
    expect([...(await writes("ann")), ...(await writes("bob"))]).toEqual(["allowed", "allowed", "allowed", "denied"]);
  });

  it("does not keep an approval from holding his group, and is named", async () => {
    const { api, writes } = await withBob();
    await share(api, editor("staff"));
    const { notes } = await requireApproval(api, { folder: PROD, approvers: ["ann"] });
    expect(notes).toContainEqual(expect.stringContaining("of the policy narrow no longer limits userpass-bob"));
    expect(await writes("ann")).toEqual(["allowed", "gated"]);
  });
});

describe("a share whose copy of wider rights would override the enclosing share", () => {
  it("is refused before its first write, if that share cannot make room", async () => {
    const office = await withAnn();
    await office.policy("narrow", rule("secret/data/shop/pr*", ["deny"]));
    await office.person("bob", "narrow");
    await office.group("staff", [], "ann", "bob");
    await share(office.api, viewer("staff"));
    await office.policy("writer", rule("secret/data/*", ["update"]));
    await office.group("writers", ["writer"], "ann");
    const before = await office.objects();
    await expect(share(office.api, viewer("ann", PROD))).rejects.toThrow("cannot be shared");
    expect(await office.objects()).toEqual(before);
  });
});
