/** The drill of the catalog of plugins. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Drill } from "./drill.ts";
import { ONE_NODE, startAlone } from "./plans.ts";

/** Nothing mounts it, so it never runs. */
const PROGRAM = "#!/bin/sh\n";

const lostProgram: Drill = {
  name: "a node loses the program of a plugin",
  kinds: ["plugin_file_missing"],
  plan: {
    ...ONE_NODE,
    prepare(site) {
      site.configure(0, {}, { plugin_directory: join(site.directory, "plugins") });
      return startAlone(site);
    },
  },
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

export const PLUGIN_DRILLS: readonly Drill[] = [lostProgram];
