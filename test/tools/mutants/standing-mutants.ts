/** Mutants of the checks that end access without a stored token: that of links, of webhooks and of batch tokens. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const CORE = "packages/core/src";
const KV = "packages/secrets/src/kv";

const LINKS = "test/quick/engines/links/links.test.ts";
const STANDING = "test/quick/engines/links/standing-access.test.ts";

const LOCK_AT_EACH_STEP = {
  file: `${CORE}/standing/delegated-work.ts`,
  find: "  requireUnlocked(current);\n",
  replace: "",
};

/** The faults of 0.3.0 that the model test must find by its random steps alone. */
const FOUND_BY_THE_MODEL: readonly Mutant[] = [
  ...mutantsOf({ file: `${KV}/rotation-access.ts`, test: STANDING, simulation: "model" }, [
    [
      "webhook-unchecked",
      "a webhook gets new passwords after its owner has lost access",
      'if (may("read") && (may("patch") || may("update"))) return undefined;',
      "if (mandate) return undefined;",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/standing/owner-check.ts`, test: STANDING, simulation: "model" }, [
    [
      "owner-login-unchecked",
      "a link goes on after its owner's user is deleted",
      'origin === undefined || origin.mountUuid === ""',
      "true",
    ],
  ]),
  {
    name: "locked-namespace-sends",
    breaks: "the links and webhooks of a locked namespace go on",
    file: `${CORE}/create-scheduler.ts`,
    find: 'if (lockedBy(namespace) !== undefined) return "waits";',
    replace: "",
    and: LOCK_AT_EACH_STEP,
    tests: [STANDING],
    simulation: "model",
  },
  ...mutantsOf({ file: `${KV}/links/link-run.ts`, test: STANDING, simulation: "model" }, [
    [
      "push-without-list",
      "a push sends secrets that its owner could not find",
      "!isKnown && !isListed(mandate, mount, this.link, pair.key)",
      "false",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/token/authenticator.ts`, test: STANDING, simulation: "model" }, [
    [
      "batch-token-outlives-revocation",
      "a batch token works after its login path is revoked",
      "    if (this.#cutoffs.endsBatch(tx, batch)) return undefined;\n",
    ],
  ]),
];

export const STANDING_MUTANTS: readonly Mutant[] = [
  ...FOUND_BY_THE_MODEL,
  {
    ...LOCK_AT_EACH_STEP,
    name: "lock-spares-running-sync",
    breaks: "a running sync ignores a new lock",
    tests: [STANDING],
  },
  ...mutantsOf({ file: `${CORE}/standing/owner-check.ts`, test: STANDING }, [
    [
      "role-inherits-links",
      "a new role revives the links of a deleted one of its name",
      " || first.generation !== origin.generation",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/standing/mandate.ts`, test: STANDING }, [
    [
      "stopped-link-runs",
      "a link that an operator has stopped goes on",
      "  if (delegation.stopped !== undefined) return stop(delegation.stopped);\n",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/standing/mandate.ts`, test: LINKS }, [
    [
      "link-exceeds-owner",
      "a link ignores the denies of its owner",
      "[...ownAcls, ...chosenAcls].map(",
      "chosenAcls.map(",
    ],
    [
      "link-exceeds-own-policies",
      "a link ignores the policies that were chosen for it",
      "[...ownAcls, ...chosenAcls].map(",
      "ownAcls.map(",
    ],
  ]),
  ...mutantsOf({ file: `${KV}/links/mirror.ts`, test: LINKS }, [
    ["mirror-writes-unchecked", "a mirror writes a secret that its policies deny", "    seen.require(operation);\n"],
  ]),
  ...mutantsOf({ file: `${KV}/links/path-links.ts`, test: LINKS }, [
    [
      "link-without-sudo",
      "a token without sudo creates a link",
      'requireCapability(present(others, "a request changes a link"), "sudo",',
      'requireCapability(present(others, "a request changes a link"), "update",',
    ],
  ]),
  ...mutantsOf({ file: `${KV}/rotation-access.ts`, test: `${KV}/rotation.test.ts` }, [
    [
      "webhook-without-sudo",
      "a token without sudo sets a webhook",
      ' && [data, rotation].some((path) => isGranted(others, "sudo", path))',
    ],
  ]),
];
