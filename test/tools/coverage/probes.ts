/** Runs before each test file whose coverage is recorded. Vitest evaluates it again each time, but not its imports. */

import { flushCompileCache } from "node:module";
import { relative } from "node:path";
import { beforeAll, expect } from "vitest";
import "../mutants/load-hook.ts";
import { FAULTS_VARIABLE } from "../mutants/mutant.ts";
import { ROOT } from "../repository.ts";
import { openJournal } from "./journal.ts";

// A test's child processes have no journal.
delete process.env[FAULTS_VARIABLE];
const test = relative(ROOT, expect.getState().testPath ?? "");
openJournal(`${process.env["STRONGROOM_JOURNALS"]}/${encodeURIComponent(test)}`);
// Node writes this cache at its exit, but a worker may be killed.
beforeAll(() => flushCompileCache());
