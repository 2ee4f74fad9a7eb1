/** The steps with npm for Windows: the installation of the package, and the README's commands in a new clone. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "@strongroom/network/testing";
import { eventually } from "@strongroom/runtime/testing";
import { tryConsole } from "../install/trials.ts";
import { released } from "../install/ways.ts";
import { type Laptop, Script, type } from "./laptop.ts";
import { asAdministrator, type Server } from "./servers.ts";

const PATIENCE = { timeoutMs: 600_000 };
const PORTABLE_TESTS = ["packages/runtime/src/text.test.ts", "packages/hcl/src/hcl.test.ts"];
const LINUX_TEST = "test/quick/repository/ci.test.ts";

/** Returns the steps by their titles. The shell of `laptop` is cmd.exe. The clone has the last commit of `root`. */
export function stepsWithNpm(
  laptop: Laptop,
  server: Server,
  root: string,
): Readonly<Record<string, () => Promise<void>>> {
  const clone = { ...laptop, home: join(laptop.home, "clone") };
  return {
    async "npm install -g"() {
      copyFileSync(await released(root, /^strongroom-[^-]*\.tgz$/), join(laptop.home, "strongroom.tgz"));
      await type(laptop, "npm install -g --prefix global ./strongroom.tgz");
      const administrator = asAdministrator(laptop, server);
      const command = String.raw`global\strongroom.cmd`;
      await type(administrator, `${command} kv put secret/npm word=installed`);
      assert.equal(await type(administrator, `${command} run secret/npm -- node -p process.env.word`), "installed\n");
    },
    async "npm ci"() {
      execFileSync("git", ["clone", "--quiet", root, clone.home]);
      await type(clone, "npm ci");
    },
    async "npm start, with the console and the manual"() {
      const listen = `127.0.0.1:${await freePort()}`;
      await using running = new Script(clone, `npm start -- -dev-listen-address=${listen}`);
      await eventually(() => assert.match(running.output, /Development mode should NOT/), PATIENCE);
      for (const site of ["/ui/", "/ui/docs/"]) {
        await eventually(async () => assert.notEqual((await fetch(`http://${listen}${site}`)).status, 503), PATIENCE);
      }
      await tryConsole(listen);
    },
    async "npm test skips a file that needs Linux, and says so"() {
      const output = await type(clone, `npm test -- ${[...PORTABLE_TESTS, LINUX_TEST].join(" ")}`);
      assert.match(output, /Test Files +2 passed \(2\).*^skipped: \d+ files that need Linux/ms);
    },
  };
}
