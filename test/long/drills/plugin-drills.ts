/** The drills of plugins. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { installPlugins } from "../../services/plugins/programs.ts";
import type { Drill } from "./drill.ts";
import { ONE_NODE, startAlone } from "./plans.ts";
import type { SitePlan } from "./site.ts";

/** Nothing mounts it, so it never runs. */
const PROGRAM = "#!/bin/sh\n";

const WITH_PLUGINS: SitePlan = {
  ...ONE_NODE,
  prepare(site) {
    site.configure(0, {}, { plugin_directory: join(site.directory, "plugins") });
    return startAlone(site);
  },
};

const lostProgram: Drill = {
  name: "a node loses the program of a plugin",
  kinds: ["plugin_file_missing"],
  plan: WITH_PLUGINS,
  async run(site, onCall) {
    const file = join(site.directory, "plugins/badges");
    mkdirSync(join(site.directory, "plugins"));
    writeFileSync(file, PROGRAM, { mode: 0o755 });
    await site.write("sys/plugins/catalog/secret/badges", { command: "badges", sha256: hash("sha256", PROGRAM) });
    rmSync(file);
    const remedy = await onCall.paged("plugin_file_missing");
    assert.match(remedy.finding, /secret\/badges.*has no file "badges"/);
    remedy.says("Copy the program from another member");
    writeFileSync(file, PROGRAM, { mode: 0o755 });
    await remedy.cleared();

    writeFileSync(file, "another program");
    const changed = await onCall.paged("plugin_file_missing");
    await changed.run("plugin deregister", { values: { VERSION: "", TYPE: "secret", NAME: "badges" } });
    await changed.cleared();
  },
};

const failingPlugin: Drill = {
  name: "a new registration keeps a mounted plugin from starting",
  kinds: ["plugin_failing"],
  plan: WITH_PLUGINS,
  async run(site, onCall) {
    const { "test-plugin": sha256 } = await installPlugins(join(site.directory, "plugins"), "test-plugin");
    const register = (...args: string[]) =>
      site.write("sys/plugins/catalog/secret/badges", { command: "test-plugin", sha256, args });
    await register();
    await site.write("sys/mounts/badges", { type: "badges" });
    await register("-start=exit");
    const remedy = await onCall.paged("plugin_failing");
    assert.match(remedy.finding, /secret\/badges.*did not start/);
    remedy.says("Find the reason in this node's log");
    assert.match(site.cluster.lastLogLines(0), /the test plugin refuses to start/);
    remedy.says("Register a program, arguments and variables that work");
    await register();
    await remedy.cleared();
    await site.write("badges/counter", {});
  },
};

export const PLUGIN_DRILLS: readonly Drill[] = [lostProgram, failingPlugin];
