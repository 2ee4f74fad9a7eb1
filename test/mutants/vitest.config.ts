/** The tests' own configuration with one mutant in the loaded code: as `load-hook.ts`, for modules that vite loads. */

import { defineConfig, type ViteUserConfig } from "vitest/config";
import ordinary from "../../vitest.config.ts";
import { ROOT } from "./detectors.ts";
import { editsOf, mutate } from "./mutant.ts";
import { chosenMutant } from "./mutants.ts";

const edits = new Map(editsOf(chosenMutant()).map((edit) => [`${ROOT}/${edit.file}`, edit]));

const config: ViteUserConfig = defineConfig({
  ...ordinary,
  root: ROOT,
  plugins: [
    {
      name: "mutant",
      enforce: "pre",
      transform(code, id) {
        const edit = edits.get(id);
        return edit && mutate(code, edit);
      },
      // A mutated file is neither taken from the cache of transformed modules nor put there.
      configureVitest: ({ defineCacheKeyGenerator }) => defineCacheKeyGenerator(({ id }) => !edits.has(id) && ""),
    },
  ],
  // Only vite's runner calls the plug-in.
  test: { ...ordinary.test, experimental: { viteModuleRunner: true }, reporters: ["default"], bail: 1 },
});

export default config;
