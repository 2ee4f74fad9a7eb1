/** Mutants of the decisions by which a delivery keeps, shares and revokes credentials. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const delivery = (unit: string) => ({
  file: `packages/delivery/src/${unit}.ts`,
  test: "packages/delivery/src/delivery.test.ts",
});

export const DELIVERY_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(delivery("subscription"), [
    [
      "undelivered-credential-held",
      "a credential that no target has stays valid",
      "hasEnded || unsent.has(credential)",
      "hasEnded",
    ],
    [
      "delivered-credential-released",
      "a credential that a target may have is revoked",
      "if (isDelivering && error !== SUPERSEDED) unsent.clear();",
    ],
    [
      "replaced-credential-held",
      "a replaced credential stays valid",
      "if (!used.has(credential)) this.#release(credential, overlapMs);",
      "void used;",
    ],
  ]),
  ...mutantsOf(delivery("sources"), [
    ["scopes-share-credentials", "consumers of different scopes share a credential", "{scope}`", '{""}`'],
  ]),
  ...mutantsOf(delivery("saved-state"), [
    [
      "token-restored-for-any-server",
      "a saved token is sent to another server",
      " || !connection.addresses.some((address) => addresses.includes(address))",
    ],
  ]),
  ...mutantsOf({ ...delivery("withdrawal"), test: "apps/agent/src/agent.test.ts" }, [
    [
      "revoked-certificate-kept",
      "a revoked certificate stays in its file",
      'Number(stored?.["revocation_time"]) > 0',
      "false",
    ],
  ]),
  ...mutantsOf(
    { file: "packages/system/src/streams/watcher-rights.ts", test: "packages/system/src/streams/streams.test.ts" },
    [
      [
        "changed-rights-unannounced",
        "a watch is silent when its rights change",
        "this.#hasChanged ||= digest !== this.#digest;",
      ],
    ],
  ),
];
