/** The tests' own configuration, with `load-hook.ts` in the workers and one report to `test-run.ts`. */

import { relative } from "node:path";
import { defineConfig, type ViteUserConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import ordinary from "../../../vitest.config.ts";
import { ROOT } from "../repository.ts";
import { FAULTS_VARIABLE } from "./mutant.ts";

/** Runs exactly the files of the command line, in its order. */
class GivenOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => process.argv.indexOf(relative(ROOT, moduleId));
    return files.filter((file) => rank(file) >= 0).sort((a, b) => rank(a) - rank(b));
  }
}

const { env, sequence, setupFiles = [] } = ordinary.test ?? {};
const isDrawn = FAULTS_VARIABLE in process.env;

const config: ViteUserConfig = defineConfig({
  ...ordinary,
  root: ROOT,
  test: {
    ...ordinary.test,
    ...(isDrawn && { maxWorkers: 1, sequence: { ...sequence, sequencer: GivenOrder } }),
    setupFiles: ["./test/tools/coverage/probes.ts", ...[setupFiles].flat()],
    // Node keeps one compiled form of each file, and this run would displace that of the ordinary tests.
    env: { ...env, NODE_COMPILE_CACHE: `${ROOT}/node_modules/.cache/node-with-probes` },
    reporters: ["./test/tools/mutants/reporter.ts"],
  },
});

export default config;
