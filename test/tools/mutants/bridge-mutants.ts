/** Mutants of the checks that keep the old server of a move from granting more than this cluster does. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const AUTH = "packages/auth/src";
const test = "test/quick/logins/bridge.test.ts";

export const BRIDGE_MUTANTS: readonly Mutant[] = [
  ...mutantsOf({ file: "packages/logical/src/bridge/bridge-row.ts", test }, [
    ["bridge-any-source", "a user of one server logs in as that of another", "bridge.source === source && "],
    ["bridge-after-date", "the bridge stays open after its date", "nowMs < untilMs && "],
  ]),
  ...mutantsOf({ file: `${AUTH}/userpass/bridge.ts`, test }, [
    ["bridge-offboarded-user", "an offboarded user is asked about", "context.isDisabled?.(name) === true", "false"],
    ["bridge-stale-password", "a password outlives its change at the old server", " && checkedMs >= bridge.syncedMs"],
    [
      "bridge-uncounted-guess",
      "guesses are not counted while the old server is away",
      "if (!isLearned)",
      "if (!matches)",
    ],
  ]),
  ...mutantsOf({ file: `${AUTH}/approle/old-secret-id.ts`, test }, [
    ["bridge-doubled-uses", "both servers count the uses of a secret ID", "if (row.numUses === 0)", "if (row)"],
    ["bridge-unspent-use", "a login that spends no use is accepted", "?? 0) < row.numUses", "?? 0) <= row.numUses"],
    [
      "bridge-revived-id",
      "a destroyed secret ID is learned again",
      "settle(storage, role, hash, { accessor: row.accessor });",
    ],
  ]),
  ...mutantsOf({ file: "packages/secrets/src/transit/keys/key-rows.ts", test }, [
    [
      "bridge-reserved-name",
      "an encryption takes the name of a key that did not move",
      "refuseReserved(storage, name);\n  return",
      "return",
    ],
  ]),
];
