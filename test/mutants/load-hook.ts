/**
 * `node --import ./test/mutants/load-hook.ts …`: the process loads its modules with the mutant that `STRONGROOM_MUTANT`
 * names. Nothing on disk changes.
 */

import { registerHooks } from "node:module";
import { editsOf, mutate } from "./mutant.ts";
import { chosenMutant } from "./mutants.ts";

for (const edit of editsOf(chosenMutant())) {
  const target = new URL(`../../${edit.file}`, import.meta.url).href;
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (url !== target) return loaded;
      const { source } = loaded;
      if (source === undefined || source === null) throw new Error(`${edit.file} was loaded without its source`);
      const text = typeof source === "string" ? source : new TextDecoder().decode(source);
      return { ...loaded, source: mutate(text, edit) };
    },
  });
}
