/**
 * `node --import ./test/tools/mutants/load-hook.ts …`: the process loads its modules with the mutant that `STRONGROOM_MUTANT`
 * names, or with probes and the faults of `STRONGROOM_DRAWN_FAULTS`. No source changes on disk.
 */

import { registerHooks } from "node:module";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { cached, digestOf, isProbed, isProduct, ROOT, textOf } from "../repository.ts";
import { instrument } from "./faults.ts";
import { editsOf, FAULTS_VARIABLE, mutate } from "./mutant.ts";
import { chosenMutant } from "./mutants.ts";

const INSTRUMENTER = digestOf(textOf("test/tools/mutants/faults.ts"));

const edits = editsOf(chosenMutant());
const faults: [file: string, probe: number][] | null = JSON.parse(process.env[FAULTS_VARIABLE] ?? "null");

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    const file = url.startsWith("file:") ? relative(ROOT, fileURLToPath(url)) : "";
    const own = edits.filter((edit) => edit.file === file);
    if (faults === null ? own.length === 0 : !isProbed(file)) return loaded;
    const { source } = loaded;
    if (source === undefined || source === null) throw new Error(`${file} was loaded without its source`);
    const text = typeof source === "string" ? source : new TextDecoder().decode(source);
    return { ...loaded, source: faults === null ? own.reduce(mutate, text) : withProbes(file, text) };
  },
});

/** A test loads up to two thousand sources, so those without a fault are kept on disk. */
function withProbes(file: string, text: string): string {
  const active = faults?.filter(([one]) => one === file).map(([, probe]) => probe) ?? [];
  if (active.length > 0) return instrument(file, text, active);
  return cached("modules", `${INSTRUMENTER}${file}${text}`, () =>
    instrument(file, text, isProduct(file) ? [] : undefined),
  );
}
