/** What the first administrator can do, who has no root token. */
import { createAdministrator } from "@strongroom/cli/testing";
import { GoogleServer } from "@strongroom/cloud/testing";
import { BUILT_IN_POLICIES, CAPABILITIES } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import { blocksOf } from "../../services/docs/guide.ts";
import { Site } from "./site.ts";

async function open() {
  const site = await Site.open();
  const address = new URL(site.address);
  const connection = { address, token: site.node.rootToken, caCertificates: [] as readonly string[] };
  await createAdministrator(
    connection as Parameters<typeof createAdministrator>[0],
    { name: "ana", password: "pw" },
    address,
  );
  return { site, ...(await site.logInAs("ana", "pw")) };
}

describe("the administrator from setup", () => {
  it("has every capability, also where the policy default has a rule", async () => {
    const { site, token, entityId } = await open();
    const { rules } = present(BUILT_IN_POLICIES.get("default"), "the policy is built in");
    const all = CAPABILITIES.filter((name) => name !== "deny");
    for (const { pattern } of [{ pattern: "secret/data/*" }, ...rules]) {
      const path = pattern
        .replace("{{identity.entity.id}}", entityId)
        .replace(/\{\{identity.entity.name\}\}|[*+]/g, "ana");
      expect(await site.write("sys/capabilities-self", { path }, { token })).toMatchObject({ [path]: all });
    }
    expect(await site.run({ line: "list sys/leases/lookup/", token })).toMatchObject({ code: 0, err: "" });
  });

  it.each(["engines/kv-links.md", "kubernetes/move.md"])("owns the link of %s until an offboarding", async (page) => {
    const { site, token } = await open();
    const vault = new GoogleServer();
    await vault.listen();
    onTestFinished(() => vault.close());
    const example = blocksOf(page).find((block) => block.includes("kv link create")) ?? "";
    const part = (pattern: RegExp): string => present(pattern.exec(example)?.[1], `the example has ${pattern}`);
    const [policies, link] = [part(/-policies=(\S+)/), part(/link sync (\S+)/).replace("/", "/links/")];
    await site.write("sys/mounts/from-aws", { type: "kv-v2" });
    await site.policy(policies, part(/(path .*\n.*\})/));
    const settings = { ...vault.fields(), direction: "mirror", folder: part(/-folder=(\S+)/), policies };
    await expect(site.write(link, settings, { token })).rejects.toThrow("does not hold the policy");
    const owner = await site.run({ line: part(/OWNER=\$\(strongroom (.*)\)/), token });
    await site.write(link, settings, { token: owner.out.trim() });
    await site.pass(7200);
    vault.put("db", "from the cloud");
    const status = () => site.tick(61).then(() => site.read(link));
    await expect.poll(status).toMatchObject({ state: "synced", secrets: { unchanged: 1 } });
    await site.run("offboard -yes ana");
    expect(JSON.stringify(await site.read("sys/standing"))).toContain('"state":"stopped"');
  });
});
