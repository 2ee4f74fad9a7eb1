/** Drills of shared folders. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Drill } from "./drill.ts";
import { ONE_NODE } from "./plans.ts";

const approver: Drill = {
  name: "the only approver of a folder leaves",
  kinds: ["approver_missing"],
  plan: ONE_NODE,
  async run(site, onCall) {
    await site.write("sys/auth/approvers", { type: "userpass" });
    for (const name of ["bob", "cy"])
      for (const route of ["users", "login"])
        await site.write(`auth/approvers/${route}/${name}`, { password: "the password of a drill" });
    await site.write("sys/shares/secret/shop/approver:bob");
    await site.write("sys/offboard/approvers-bob");
    const remedy = await onCall.paged("approver_missing");
    await remedy.run("kv protect", { values: { APPROVER: "cy", REASON: "left" } });
    await remedy.cleared();
  },
};

const former: Drill = {
  name: "shares of release 0.5.0 are imported",
  kinds: ["share_unconverted"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const file = new URL("../../quick/sharing/former-shares.json", import.meta.url);
    const policies = Object.entries(JSON.parse(readFileSync(file, "utf8")) as Record<string, string>);
    for (const [holder, command] of [
      ["web", "write"],
      ["dev", "delete"],
    ] as const) {
      const [name, policy] = policies.find(([each]) => each.startsWith(`share/${holder}-`)) ?? [];
      await site.write(`sys/policies/acl/${name}`, { policy });
      const remedy = await onCall.paged("share_unconverted");
      assert.match(await remedy.run("list"), /imported as a policy/);
      await remedy.run(command);
      await remedy.cleared();
    }
  },
};

export const SHARE_DRILLS: readonly Drill[] = [approver, former];
