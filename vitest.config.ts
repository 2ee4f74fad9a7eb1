import { availableParallelism } from "node:os";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { WITHOUT_METADATA_SERVERS } from "./test/programs/metadata-servers.ts";
import FileOrder from "./test/tools/vitest/file-order.ts";
import { filesOf } from "./test/tools/vitest/suites.ts";

const conditions = ["source"];
const suite = process.env["TEST_SUITE"];
const cores = availableParallelism();

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    isolate: false,
    // Node runs the sources itself, as it does the product's. Vite's runner would turn each imported name into a getter.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // A worker's heap is mostly code that later files need again, so V8 may collect it less often. By default it would
    // also mark all of it for every 64 MiB of new buffers.
    execArgv: [
      "--heap-growing-percent=200",
      "--no-flush-bytecode",
      "--no-memory-reducer",
      "--external-memory-accounted-in-global-limit",
    ],
    // By default vitest leaves a core idle, which is half of a small machine. Tests with real nodes often wait.
    maxWorkers: Math.max(3, suite === "services" ? cores : cores - 1),
    sequence: { sequencer: FileOrder },
    ...filesOf(suite),
    setupFiles: ["./test/tools/vitest/before-each-file.ts"],
    env: {
      ...WITHOUT_METADATA_SERVERS,
      NODE_COMPILE_CACHE: join(import.meta.dirname, "node_modules/.cache/node"),
      // A test that lists or starts the quick tests means all of them.
      TEST_SCENARIOS: "",
    },
    // These only end a test that hangs. Restarting a cluster takes over a minute on a busy machine.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 60_000 } },
    reporters: ["default", "./test/tools/vitest/closing-line-reporter.ts"],
  },
});
