/** Runs before each test file. The files share a process. */
import { flushCompileCache } from "node:module";
import fc from "fast-check";
import "./resolve-once.ts";

// Property-based tests get the same cases in every run, so that a red build is explained by its change.
fc.configureGlobal({ seed: Number(process.env["STRONGROOM_PROPERTY_SEED"] ?? 1) });

// An earlier file may have run a command in this process that sets a private umask, as `operator raft recover` does.
process.umask(0o022);

// Node would write its cache only when the worker exits. Until then, each thread and child would strip all types again.
flushCompileCache();
