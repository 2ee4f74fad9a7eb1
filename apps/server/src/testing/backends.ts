/** The server's backends for tests in one process. They are imported, so that tools see which files a test uses. */
import * as auth from "@strongroom/auth";
import type { BackendFactory } from "@strongroom/logical";
import * as secrets from "@strongroom/secrets";
import { allBackends } from "../backends.ts";

export const BACKENDS: readonly BackendFactory[] = allBackends((category) => (category === "auth" ? auth : secrets));
