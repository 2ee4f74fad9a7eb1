/** Mutants of the decisions about access that the proxy, the import and the reconciliation of a restore make. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const PROXY = "apps/agent/src/proxy";
const MOVE = "packages/transfer/src/import";
const IDENTITY = "packages/system/src/identity/import-identity";
const MOVED_IDENTITY = "packages/system/src/identity/imported-identity.test.ts";
const HOLD = "packages/system/src/backup/hold-names";

const proxy = (unit: string, tested = unit) => ({ file: `${PROXY}/${unit}.ts`, test: `${PROXY}/${tested}.test.ts` });
const move = (unit: string) => ({ file: `${MOVE}/${unit}.ts`, test: `${MOVE}/access-check.test.ts` });

export const CLIENT_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(proxy("api-proxy"), [
    [
      "proxy-shows-token",
      "a client of the proxy learns the agent's token",
      'if ("body" in answer) return withoutToken(answer, call);',
      'if ("body" in answer) return answer;',
    ],
    [
      "proxy-wraps-token",
      "a client gets the agent's token in a wrapped response",
      "refuseSealedCopy({ path, namespace }, headers);",
    ],
    ["proxy-serves-pages", "a web page uses the agent's token", "refuseWebPage(request.headers, listener);"],
    [
      "cache-keeps-dead-token",
      "the cache hands out a token after its 403",
      "await this.#parts.cache?.check(call.token);",
    ],
  ]),
  ...mutantsOf(proxy("web-pages"), [
    ["proxy-serves-foreign-host", "a page reads secrets by DNS rebinding", "!isOwnHost(headers, listener)", "false"],
    [
      "proxy-serves-foreign-origin",
      "a page of another origin sends requests",
      "!isOwnOrigin(headers, listener)",
      "false",
    ],
  ]),
  ...mutantsOf(proxy("lease-cache"), [
    [
      "cache-answers-login",
      "an old password gets a live token",
      'return token === "" || (owner !== "" && path.includes("/auth/token/create"));',
      "return true;",
    ],
    [
      "cache-serves-expired-lease",
      "the cache hands out a lease that has ended",
      " || entry.endMs - nowMs <= entry.ttlMs * LAST_SHARE",
    ],
  ]),
  ...mutantsOf(proxy("api-call", "lease-cache"), [
    ["cache-shares-lease", "one token gets the lease of another", "    target,\n    token,\n", "    target,\n"],
  ]),
  ...mutantsOf(move("access-check"), [
    [
      "import-opens-closed-mount",
      "a login arrives although the restrictions of its mount did not",
      "if (closed !== undefined) return closed[1];",
    ],
    [
      "import-ignores-unread-rules",
      "a login arrives although its restrictions could not be read",
      "if (scope !== undefined) this.closed",
      "if (false) this.closed",
    ],
    [
      "import-lengthens-lifetimes",
      "a login arrives whose tokens last longer here",
      "if (looser.length > 0) this.closed",
      "if (false) this.closed",
    ],
    [
      "import-ignores-lost-limits",
      "a policy arrives with a condition that could not be compared",
      '.answer !== "yes"',
      '.answer === "no"',
    ],
    [
      "import-ignores-wider-policy",
      "a login arrives whose policy grants more here",
      "return this.#unsafe.get(path) === true;",
      "return false;",
    ],
    [
      "import-trusts-open-role",
      "a role that may name any policy is judged by its own only",
      "[...matching.map(({ path }) => path), ...policiesOf(login)]",
      "policiesOf(login)",
    ],
    [
      "import-drops-second-factor",
      "a login arrives without its second factor",
      "if (item.kind !== ENFORCEMENTS) return;",
      "if (item) return;",
    ],
    [
      "import-enables-entity",
      "an entity that is disabled at the source logs in here",
      'principal.body["disabled"] === true && found?.body["disabled"] !== true',
      "false",
    ],
    [
      "import-ignores-lost-alias",
      "a login escapes the restrictions of its entity",
      "!isLinked && (isDisabled || (await this.isRestricted(principal)))",
      "false",
    ],
  ]),
  ...mutantsOf({ file: `${MOVE}/system-kinds.ts`, test: "test/quick/transfer/leavers.test.ts" }, [
    ["import-enables-leaver", "an import enables an offboarded entity", "offboarded: isOffboarded(data),"],
    ["import-overtakes-offboarding", "a write undoes a later offboarding", 'cas: found?.body["settings_digest"]'],
  ]),
  ...mutantsOf({ file: `${MOVE}/access-check.ts`, test: "test/quick/transfer/leavers.test.ts" }, [
    ["import-renames-leaver", "a leaver's tokens come with another entity", "leaver !== undefined", "false"],
  ]),
  ...mutantsOf({ file: "packages/system/src/common/chosen-id.ts", test: MOVED_IDENTITY }, [
    [
      "tenant-chooses-id",
      "a tenant takes the ID of another one's client",
      "bearer.entry.namespaceId === undefined",
      "bearer !== undefined",
    ],
    ["id-without-sudo", "a token without sudo chooses an ID", "(sudo && ", "((sudo || true) && "],
  ]),
  ...mutantsOf({ file: "packages/system/src/identity/mfa-totp.ts", test: MOVED_IDENTITY }, [
    [
      "import-replaces-enrolment",
      "an import replaces a second factor that was enrolled here",
      "before !== undefined && before.imported === undefined",
      "false",
    ],
  ]),
  ...mutantsOf({ file: `${IDENTITY}.ts`, test: `${IDENTITY}.test.ts` }, [
    [
      "group-inherits-members",
      "an imported group gets the members of a deleted one",
      "groups.awaitsSweep(tx, id)",
      "false",
    ],
  ]),
  ...mutantsOf({ file: `${HOLD}.ts`, test: `${HOLD}.test.ts` }, [
    [
      "reconcile-crosses-tenants",
      "the record of a tenant's request ends a token of another namespace",
      'one.namespace.path.startsWith(fields.get("within"))',
      "one !== undefined",
    ],
  ]),
  ...mutantsOf(move("compare-access"), [
    [
      "import-hides-gains",
      "the report omits access that a client has gained",
      "if (gained.length > 0) gains.push({ ...about, capabilities: gained });",
    ],
  ]),
];
