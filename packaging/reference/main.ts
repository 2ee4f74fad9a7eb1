/**
 * `npm run generate reference`: writes the generated pages of `docs/reference`, the generated parts of two guides, and what
 * clients know of the routes. Fails if a name has no description.
 */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { BACKENDS } from "@strongroom/server/testing";
import { catalogueOf, catalogueSource, lockoutTypesSource, tasksIn } from "./catalogue.ts";
import { DEFAULTS_GUIDE, withOpenSettings } from "./defaults-guide.ts";
import { libraryPathSources } from "./library-paths.ts";
import { libraryPatienceSources } from "./library-patience.ts";
import { libraryVariableSources } from "./library-variables.ts";
import { OIDC_GUIDE, withRecipes } from "./oidc-guide.ts";
import { reference } from "./reference.ts";
import { ROOT } from "./sources.ts";

const catalogue = await catalogueOf(BACKENDS);
writeFileSync(join(ROOT, "packages/catalogue/src/gen/catalogue.ts"), catalogueSource("CATALOGUE", catalogue));
writeFileSync(join(ROOT, "packages/catalogue/src/gen/tasks.ts"), catalogueSource("TASKS", tasksIn(catalogue)));
writeFileSync(join(ROOT, "packages/catalogue/src/gen/lockout-types.ts"), lockoutTypesSource(catalogue));
for (const sources of [await libraryPathSources(), await libraryPatienceSources(), libraryVariableSources()]) {
  for (const [path, text] of sources) writeFileSync(join(ROOT, path), text);
}
writeFileSync(join(ROOT, OIDC_GUIDE), withRecipes(readFileSync(join(ROOT, OIDC_GUIDE), "utf8")));
writeFileSync(
  join(ROOT, DEFAULTS_GUIDE),
  withOpenSettings(readFileSync(join(ROOT, DEFAULTS_GUIDE), "utf8"), catalogue),
);
const { pages, missing } = await reference();
const folder = join(ROOT, "docs/reference");
// These folders have only generated pages, some of which may no longer exist.
for (const each of ["http", "libraries"]) rmSync(join(folder, each), { recursive: true, force: true });
for (const { path, text } of pages) {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}
for (const name of missing) process.stderr.write(`no description: ${name}\n`);
process.exitCode = missing.length === 0 ? 0 : 1;
