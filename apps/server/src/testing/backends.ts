/** The server's backends for tests in one process, where a `require` would load second copies of the runner's modules. */
import type { BackendFactory } from "@strongroom/logical";
import { allBackends } from "../backends.ts";
import * as onUse from "../backends-on-use.ts";

export const BACKENDS: readonly BackendFactory[] = allBackends(() => onUse);
