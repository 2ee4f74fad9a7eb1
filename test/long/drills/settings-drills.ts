/** Drills of open settings. */
import assert from "node:assert/strict";
import type { Drill } from "./drill.ts";
import { ONE_NODE } from "./plans.ts";

const openKey: Drill = {
  name: "a transit key ignores contexts",
  kinds: ["settings_open"],
  plan: ONE_NODE,
  async run(site, onCall) {
    const open = async (name: string) => {
      await site.write(`open/keys/${name}`);
      await site.write(`open/keys/${name}/config`, { allow_unused_context: true });
      return onCall.paged("settings_open");
    };
    await site.write("sys/mounts/open", { type: "transit" });
    const first = await open("kept");
    await first.run("operator accept", { values: { REASON: "known" } });
    await first.cleared();
    const second = await open("mended");
    const printed = await second.run("operator check-settings", { exitCode: 3 });
    const [command] = /strongroom write open\/keys\/mended.*/.exec(printed) ?? assert.fail(printed);
    await site.shell(0, command);
    await second.cleared();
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
