import { availableParallelism } from "node:os";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import LongFilesFirst from "./test/long-files-first.ts";
import { WITHOUT_METADATA_SERVERS } from "./test/services/metadata-servers.ts";
import { filesOf } from "./test/suites.ts";

const conditions = ["source"];

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    isolate: false,
    // By default vitest leaves a core idle, which is half of a small machine.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    sequence: { sequencer: LongFilesFirst },
    ...filesOf(process.env["TEST_SUITE"]),
    setupFiles: ["./test/before-each-file.ts"],
    env: { ...WITHOUT_METADATA_SERVERS, NODE_COMPILE_CACHE: join(import.meta.dirname, "node_modules/.cache/node") },
    // These only end a test that hangs. Restarting a cluster takes over a minute on a busy machine.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 60_000 } },
    reporters: ["default", "./test/closing-line-reporter.ts"],
  },
});
