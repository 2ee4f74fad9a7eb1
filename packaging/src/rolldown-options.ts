/** What all bundles have in common. */
import type { InputOptions } from "rolldown";
import { buildStamp } from "./build-stamp.ts";
import { lazyHttp } from "./lazy-http.ts";
import { quietYaml } from "./quiet-yaml.ts";

export const COMMON_OPTIONS: InputOptions = {
  platform: "node",
  resolve: { conditionNames: ["source", "node"] },
  // Libraries in CommonJS find their files by this name, which ES modules lack.
  transform: { define: { __dirname: "import.meta.dirname" } },
  plugins: [lazyHttp(), quietYaml(), buildStamp()],
  onLog(level, log, handle) {
    // A library that is missing here would only be missed by the first user of its feature.
    if (log.code === "UNRESOLVED_IMPORT") throw new Error(log.message);
    handle(level, log);
  },
  // None of our modules does anything when it is imported, so unused ones can be left out.
  treeshake: { moduleSideEffects: [{ test: /^(?!.*\/node_modules\/)/, sideEffects: false }] },
};
