/** Drills of open settings. */
import assert from "node:assert/strict";
import type { Drill } from "./drill.ts";
import { ONE_NODE } from "./plans.ts";

const openKey: Drill = {
  name: "a transit key ignores contexts",
  kinds: ["settings_open"],
  plan: ONE_NODE,
  async run(site, onCall) {
    await site.write("sys/mounts/open", { type: "transit" });
    await site.write("open/keys/orders");
    await site.write("open/keys/orders/config", { allow_unused_context: true });
    const remedy = await onCall.paged("settings_open");
    assert.match(await remedy.run("operator accept", { values: { REASON: "known" } }), /Accepted settings_open/);
    const printed = await remedy.run("operator check-settings", { exitCode: 3 });
    const [command] = /strongroom write open\/keys.*/.exec(printed) ?? assert.fail(printed);
    await site.shell(0, command);
    await remedy.cleared();
  },
};

const openRole: Drill = {
  name: "a role admits every project",
  kinds: ["login_open"],
  plan: ONE_NODE,
  async run(site, onCall) {
    await site.write("sys/auth/open", { type: "gcp" });
    await site.write("auth/open/role/web", { type: "gce", bound_service_accounts: ["*"] });
    const remedy = await onCall.paged("login_open");
    const printed = await remedy.run("operator check-settings", { exitCode: 3 });
    const [command] = /strongroom write auth\/open.*/.exec(printed) ?? assert.fail(printed);
    await site.shell(0, `NEW_BOUND_PROJECTS=shop; ${command}`);
    await remedy.cleared();
  },
};

export const SETTINGS_DRILLS: readonly Drill[] = [openKey, openRole];
