/**
 * Mutants of the rules that end access with the authority that gave it. Each restores a fault of 0.4.0 or comes close to one, and
 * the model test must find it by its random steps alone.
 */

import { type Mutant, mutantsOf } from "./mutant.ts";

const ORIGINS = "packages/system/src/approvals/origins.test.ts";
const CREDENTIALS = "packages/system/src/offboard/issued-credentials.test.ts";
const FOLLOWERS = "test/quick/engines/links/follower-readers.test.ts";

const inFile = (unit: string, file: string, test = ORIGINS) =>
  ({ file: `packages/${unit}/src/${file}.ts`, test, simulation: "model" }) as const;

export const ORIGIN_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(inFile("core", "pipeline/origin"), [
    ["orphan-sheds-bound", "a bound token's orphan has no bound", "current(tx, own)", "current(tx, [])"],
  ]),
  ...mutantsOf(inFile("core", "pipeline/other-paths"), [
    [
      "timed-sudo-lasts",
      "a webhook outlasts the timed sudo that has set it",
      'if (permission === "always") state.grounds?.permissions.push([path, capability]);',
    ],
  ]),
  ...mutantsOf(inFile("core", "identity/bounds"), [
    ["merge-ends-bound", "a merge ends what a membership allows", "surviving(tx, entityId)", "get(tx, entityId)"],
  ]),
  ...mutantsOf(inFile("system", "leases/leases-renew"), [
    [
      "renewal-passes-bound",
      "a renewal passes the end of a membership",
      "endOf(transaction, bounds)",
      "endOf(transaction, [])",
    ],
  ]),
  ...mutantsOf(inFile("system", "identity/membership-end"), [
    ["lock-delays-end", "a lock keeps the leases of an ended membership", "endsAccess: true,"],
  ]),
  ...mutantsOf(inFile("core", "policies/policy-store"), [
    ["later-gate-shed", "a child does not meet its creator's gates", "gated = gated.withGatesOf(theirs);"],
  ]),
  ...mutantsOf(inFile("system", "identity/entity-merge"), [
    [
      "merge-lifts-gate",
      "a merge drops a policy with a gate",
      'capabilities.has("deny") || gate',
      'capabilities.has("deny")',
    ],
  ]),
  ...mutantsOf(inFile("system", "approvals/held-requests"), [
    [
      "creator-approves",
      "the creator of a token approves its request",
      "[requesterId, ...creatorEntities(origin?.creator)]",
      "[requesterId]",
    ],
  ]),
  ...mutantsOf(inFile("core", "wrapping/response-wrapper", CREDENTIALS), [
    [
      "leaver-unwraps",
      "a leaver's wrapping token stays",
      "{ ...origin, gates: undefined }",
      "{ bounds: origin.bounds }",
    ],
  ]),
  ...mutantsOf(inFile("system", "approvals/notices", CREDENTIALS), [
    ["leaver-gets-notices", "the approvals webhook outlasts its owner", "isStopped ? undefined : stored", "stored"],
  ]),
  ...mutantsOf(inFile("auth", "approle/path-secret-id", CREDENTIALS), [
    [
      "secret-id-unlisted",
      "an offboarding says Ended although the leaver's secret ID works",
      "context.origin?.()",
      "{}",
    ],
  ]),
  {
    name: "held-deletion-is-clean",
    breaks: "an offboarding takes a held request for the deletion of the role",
    file: "packages/system/src/offboard/remains.ts",
    find: 'return (await resolveClient(review, namespace, role)).kind !== "unknown";',
    replace: "return run.failures.has(run.report.pathOf(namespace, role));",
    and: { file: "packages/core/src/request/request.ts", find: "mayWait: _mayWait, ", replace: "" },
    tests: ["offboard/remains"],
    simulation: "model",
  },
  ...mutantsOf(inFile("system", "offboard/read-places", FOLLOWERS), [
    ["source-not-due", "an offboarding overlooks the source of a follower", "await this.#endsOf(at, timeMs)", "[]"],
  ]),
  ...mutantsOf(inFile("system", "audit/audit-search", FOLLOWERS), [
    [
      "follower-readers-omitted",
      "a search omits the readers of followers",
      "alsoRead: followers.alsoRead",
      "alsoRead: undefined",
    ],
  ]),
];
