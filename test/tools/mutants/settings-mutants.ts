/** Mutants of the epochs, which make a write fail after a change of its settings, and of the claims. */

import type { Mutant } from "./mutant.ts";

const CORE = "packages/core/src";
const STORAGE = "packages/storage/src";
const POLICY_VERSIONS = "packages/system/src/policies/policy-versions.test.ts";
const tests = ["pipeline/conflicts"];

export const SETTINGS_MUTANTS: readonly Mutant[] = [
  {
    name: "policy-not-guarded",
    breaks: "a write commits after its policy was withdrawn",
    file: `${CORE}/policies/policy-store.ts`,
    find: "else for (const epoch of policyEpochs) this.#epochs.guard(tx, epoch);",
    replace: "else for (const epoch of policyEpochs.slice(0, 1)) this.#epochs.guard(tx, epoch);",
    tests,
    simulation: "replica",
  },
  {
    name: "absent-policy-not-guarded",
    breaks: "a write commits after an absent policy of its token was written with a denial",
    file: `${CORE}/policies/policy-store.ts`,
    find: "&& !isImmutablePolicy(name))",
    replace: "&& !isImmutablePolicy(name) && policies.some((policy) => policy.name === name))",
    tests,
    simulation: "replica",
  },
  {
    name: "expired-policy-cached",
    breaks: "a token keeps the access of an expired policy until the job has deleted it",
    file: `${CORE}/policies/policy-store.ts`,
    find: "this.#isPast(set.untilMs)",
    replace: "false",
    tests: [POLICY_VERSIONS],
  },
  {
    name: "expired-policy-loaded",
    breaks: "an expired policy is read as if it were in force",
    file: `${CORE}/policies/policy-store.ts`,
    find: "this.#isPast(row.expiresMs)",
    replace: "false",
    tests: [POLICY_VERSIONS],
  },
  {
    name: "policy-cas-not-required",
    breaks: "a write without cas replaces a policy that requires it",
    file: "packages/system/src/policies/policy-settings.ts",
    find: " && current?.casRequired !== true",
    replace: "",
    tests: [POLICY_VERSIONS],
  },
  {
    name: "many-policies-not-guarded",
    breaks: "a write of a token with many policies commits after one of them was withdrawn",
    file: `${CORE}/policies/policy-store.ts`,
    find: ", policiesEpoch(namespaceOf(tx).id)]);",
    replace: "]);",
    tests,
    simulation: "replica",
  },
  {
    name: "old-epoch-not-guarded",
    breaks: "a write commits after an old member has withdrawn its policy",
    file: `${CORE}/common/epochs.ts`,
    find: "    if (!tx.hasGuard(CLUSTER_EPOCH)) tx.addGuard(CLUSTER_EPOCH, this.#guardOf(tx, CLUSTER_EPOCH));\n",
    replace: "",
    tests,
    simulation: "replica",
  },
  {
    name: "switch-keeps-epoch",
    breaks: "an old member's write commits after the switch to narrow epochs",
    file: `${STORAGE}/cluster-version-row.ts`,
    find: "  tx.put(EPOCH_KEY, 0, new Uint8Array(0));\n",
    replace: "",
    tests: ["cluster-version-row"],
  },
  {
    name: "mount-not-raised",
    breaks: "a write reaches a mount that was disabled",
    file: `${CORE}/common/epochs.ts`,
    find: "for (const each of raised) tx.put(",
    replace: "for (const each of raised) if (each.charCodeAt(1) !== TOPIC.mount) tx.put(",
    tests,
  },
  {
    name: "outer-lock-not-guarded",
    breaks: "a write commits below a namespace that was locked",
    file: `${CORE}/namespaces/namespace-store.ts`,
    find: "this.#epochs.guard(tx, namespaceEpoch(at.id));",
    replace: "this.#epochs.guard(tx, namespaceEpoch(namespace.id));",
    tests,
  },
  {
    name: "claims-ignored",
    breaks: "a transaction on a distant node loses until its deadline",
    file: `${STORAGE}/claims.ts`,
    find: "claim.age < age &&",
    replace: "claim.age > age &&",
    tests: ["claims"],
  },
];
