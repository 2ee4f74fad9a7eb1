/** Mutants of the rules of ADR 151. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const REQUESTS = "packages/system/src/mounts/plugin-requests.test.ts";
const INSTANCES = "packages/system/src/mounts/plugin-instances.test.ts";

const inFile = (file: string, test: string) => ({ file: `packages/core/src/${file}.ts`, test });

export const PLUGIN_MOUNT_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(inFile("plugins/hosted-mount", REQUESTS), [
    [
      "plugin-trusts-stored-paths",
      "a request without a token reaches a path that the running plugin protects",
      "accessTo(instance.specialPaths, call.request.path) !== access",
      "access === undefined",
    ],
  ]),
  ...mutantsOf(inFile("plugins/hosted-rows", INSTANCES), [
    ["plugin-writes-in-any-term", "the instance of a replaced leader writes", "tx.guardRaftTerm(term);"],
  ]),
  ...mutantsOf(inFile("pipeline/plugin-request", REQUESTS), [
    [
      "plugin-asked-without-policy",
      "a client without a policy reaches a plugin's existence check",
      "if (bearer !== undefined) checkWritable(",
      "if (bearer?.useLimited === true) checkWritable(",
    ],
  ]),
];
