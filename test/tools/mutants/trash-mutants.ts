/** Mutants with which a restore brings back what was ended on purpose. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const LEAVERS = "packages/system/src/offboard/trash.test.ts";
const ENDED = "packages/system/src/trash/ended.test.ts";

const inFile = (unit: string, file: string, test = LEAVERS) => ({ file: `packages/${unit}/src/${file}.ts`, test });

export const TRASH_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(inFile("core", "standing/standing-service"), [
    [
      "cutoff-forgets-trash",
      "a delegation in the trash runs again once its cutoff is deleted",
      "[...enabled, this.listTrashed(tx, all)]",
      "enabled",
    ],
  ]),
  ...mutantsOf(inFile("core", "token/subjects"), [
    [
      "method-revives-delegations",
      "the delegations of an auth method return with it",
      "(mounts.enabled(uuid) ?? mounts.trashed(uuid))",
      "mounts.enabled(uuid)",
    ],
  ]),
  ...mutantsOf(inFile("core", "identity/entity-store"), [
    [
      "new-method-admits-leavers",
      "an auth method admits the leavers of the one that it replaces",
      "if (former !== undefined) return former;",
      "if (former === false) return former;",
    ],
  ]),
  ...mutantsOf(inFile("core", "token/login-ends", ENDED), [
    [
      "restore-resumes-login",
      "a pending login or an invitation goes on after the restore of its user",
      "return this.admit(tx, loginMountUuid, login?.role)?.ends !== login?.ends;",
      "return login?.ends === -1;",
    ],
  ]),
];
