/** Mutants of read leases: at least one for each rule of ADR 57. */

import { CORE } from "./core-mutants.ts";
import { type Mutant, mutantsOf } from "./mutant.ts";

const CLUSTER = "packages/cluster/src";
const test = "test/quick/simulation/schedules/read-leases.test.ts";

export const READ_LEASE_MUTANTS: readonly Mutant[] = [
  {
    name: "lease-ignored-by-commit",
    breaks: "a leader commits an entry that a holder lacks",
    file: `${CORE}/replicate.ts`,
    find: "for (const id of raft.requiredForCommit)",
    replace: "for (const id of [])",
    tests: [test],
    simulation: "replica",
  },
  {
    name: "lease-without-quorum",
    breaks: "a leader grants a lease although a majority may have replaced it",
    file: `${CORE}/reads.ts`,
    find: "|| isConfirmed(raft, request)",
    replace: "|| request.from !== raft.id",
    tests: [test],
  },
  ...mutantsOf({ file: `${CLUSTER}/replica/lease-grantor.ts`, test }, [
    ["lease-without-margin", "a leader with a fast clock ends a lease early", "READ_LEASE_MS + 100", "READ_LEASE_MS"],
    ["lease-for-node-behind", "a node that lacks a commit gets a lease", "if (member.match < commit) return;"],
    [
      "lease-renewed-while-lagging",
      "a holder with a hung disk stops all writes",
      "owedIndex: lastIndex",
      "owedIndex: commit",
    ],
    ["lease-renewed-late", "a late renewal prolongs the pause of writes", "isLate ? lastIndex", "false ? lastIndex"],
    ["lease-not-inherited", "a new leader ignores older leases", "return confState.voters;", "return [];"],
    [
      "lease-setting-unapplied",
      "a new leader overlooks that leases were turned on",
      "if (unapplied.some(changesSetting)) return [NO_NODE];",
    ],
    [
      "lease-voter-unapplied",
      "a new leader overlooks the lease of a new voter",
      'if (unapplied.some(({ type }) => type !== "EntryNormal")) return [NO_NODE];',
    ],
    ["lease-assumed-while-off", "an election pauses writes although leases are off", "if (!isEnabled) return [];"],
  ]),
  ...mutantsOf({ file: `${CLUSTER}/replica/lease-holder.ts`, test }, [
    [
      "lease-at-known-commit",
      "a follower ignores entries that it has acknowledged",
      "status.commit : status.lastIndex",
      "status.commit : status.commit",
    ],
    ["lease-before-own-commit", "a new leader trusts its old commit index", " && status.committedInTerm"],
    ["lease-survives-in-request", "a grant from before a change counts after it", "this.#requests.clear();"],
    [
      "lease-from-grant",
      "a lease is counted from the arrival of its grant",
      "this.#askedAt = askedAt;",
      "this.#askedAt = askedAt; this.publish = (status, nowMs) => { delete this.publish; this.#askedAt &&= { monotonicMs: nowMs, wallMs: askedAt.wallMs + nowMs - askedAt.monotonicMs }; this.publish(status, nowMs); };",
    ],
  ]),
  ...mutantsOf({ file: `${CLUSTER}/replica/reads.ts`, test }, [
    [
      "lease-survives-membership",
      "a holder keeps its lease without its vote",
      "if (membership.length > 0) this.holder.drop();",
    ],
    [
      "lease-survives-setting",
      "a holder keeps its lease after leases were turned off",
      "    this.holder.drop();\n    this.#hasLeases",
      "    this.#hasLeases",
    ],
    ["lease-asked-by-non-voter", "a non-voter asks for leases", " || !state().confState.voters.includes(id)"],
  ]),
  ...mutantsOf({ file: `${CLUSTER}/replica/replica.ts`, test }, [
    ["lease-survives-snapshot", "a node overlooks the setting of a snapshot", "this.#reads.stateReplaced();"],
  ]),
  ...mutantsOf({ file: `${CLUSTER}/port/shared-read-lease.ts`, test }, [
    ["lease-with-old-state", "a worker reads before it has the published index", " || appliedIndex < bound"],
    [
      "lease-by-wall-clock",
      "a clock that is set back extends a lease",
      "if (clock.monotonicMs() - monotonicMs >= READ_LEASE_MS) return undefined;",
    ],
    ["lease-through-sleep", "a lease outlasts the sleep of its machine", " || wallAgeMs >= READ_LEASE_MS"],
  ]),
  ...mutantsOf({ file: `${CLUSTER}/replica/shell.ts`, test: `${CLUSTER}/read-leases.test.ts` }, [
    ["lease-outlives-replica", "workers keep the lease of a replica that has stopped", "this.#replica.stop();"],
  ]),
];
