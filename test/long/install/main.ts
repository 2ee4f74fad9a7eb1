/**
 * `npm run long -- install [WAY...]`: installs what `npm run package` has built from empty folders, in each way that
 * docs/start/install.md describes, and runs a server and a cluster from it.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { tryProjects } from "./project-trials.ts";
import { tryPackagedMachine, tryThreeMachines } from "./setup-trials.ts";
import {
  tryAuditor,
  tryClient,
  tryClientFromGit,
  tryClientPackage,
  tryDrivers,
  trySecrets,
  tryTour,
} from "./trials.ts";
import { type Installation, WAYS, type Way } from "./ways.ts";

const root = resolve(import.meta.dirname, "../../..");
const given = process.argv.slice(2);
const ways = Object.entries(WAYS).filter(([name]) => given.length === 0 || given.includes(name));
/** These trials of a cluster need root. The other ways run the tour. */
const ON_MACHINES: Readonly<Record<string, typeof tryThreeMachines>> = {
  archive: tryThreeMachines,
  debian: tryPackagedMachine,
};
const outcomes: boolean[] = [];

/** Runs the trials of one installation in a new folder and prints how they went. */
async function run(name: string, install: Way): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "strongroom-install-"));
  const start = performance.now();
  let installation: Installation | string | undefined;
  try {
    installation = await install(root, folder);
    if (typeof installation === "string") return void process.stdout.write(`SKIPPED ${name}: ${installation}\n`);
    const { command } = installation;
    const installed = performance.now();
    const home = join(folder, "home");
    await trySecrets(command, home, async (address) => {
      if (name === "tarball") await tryDrivers(command, home, address);
      if (name === "tarball") await tryProjects(root, folder, address);
      if (name === "tarball") await tryClientPackage(root, folder, address);
      if (name === "tarball" || name === "git") await tryClient("strongroom/client", folder, address);
      // This builds the project once more, so it runs only on request.
      if (name === "git" && given.includes(name)) await tryClientFromGit(root, folder, address);
      if (name === "tarball") await tryAuditor(root, { command, home, address });
    });
    const onMachines = process.getuid?.() === 0 ? ON_MACHINES[name] : undefined;
    const cluster = await (onMachines?.(root, join(folder, "machines")) ??
      tryTour(command, home).then(() => "the tour"));
    const seconds = [installed - start, performance.now() - installed].map((ms) => (ms / 1000).toFixed(0));
    process.stdout.write(`✓ ${name}: installed in ${seconds[0]} s, tried in ${seconds[1]} s, with ${cluster}\n`);
    outcomes.push(true);
  } catch (error) {
    process.stdout.write(`✗ ${name}: ${error instanceof Error ? error.message : String(error)}\n`);
    outcomes.push(false);
  } finally {
    if (typeof installation === "object") await installation.remove?.();
    await rm(folder, { recursive: true, force: true });
  }
}

for (const [name, install] of ways) await run(name, install);
const failed = outcomes.filter((passed) => !passed).length;
process.stdout.write(`installations: ${outcomes.length - failed} passed, ${failed} failed\n`);
process.exitCode = failed === 0 && outcomes.length > 0 ? 0 : 1;
