/** Mutants of the server's checks of a request: its token, its policies, its namespace, and batches and streams. */

import { type Mutant, mutantsOf } from "./mutant.ts";
import { REVIEW_MUTANTS } from "./review-mutants.ts";
import { SHARE_MUTANTS } from "./share-mutants.ts";

const CORE = "packages/core/src";
const SYSTEM = "packages/system/src";
const POLICY = "packages/policy/src";

const TOKENS = `${CORE}/token/tokens.test.ts`;
const NAMESPACES = `${CORE}/namespaces/namespaces.test.ts`;
const BATCHES = `${SYSTEM}/batch/batch-read.test.ts`;
const BATCH_WRITES = `${SYSTEM}/batch/batch-write.test.ts`;
const STREAMS = `${SYSTEM}/streams/streams.test.ts`;
const WRAPPING = `${CORE}/wrapping/wrapping.test.ts`;

const NAMED = `${SYSTEM}/token/named-policies.test.ts`;

const TOKEN_MUTANTS = [
  ...mutantsOf({ file: `${CORE}/policies/policy-store.ts`, test: NAMED }, [
    [
      "named-child-gains-share",
      "a child with named policies has its entity's shares",
      "home, EMPTY_IDENTITY);",
      "home, identity);",
    ],
    ["named-child-sheds-deny", "a child with named policies loses its entity's denies", "own.within(acl)", "own"],
  ]),
  ...mutantsOf({ file: `${CORE}/token/token-policies.ts`, test: NAMED }, [
    [
      "forbidding-role-widens",
      "a role that only forbids policies gives all others",
      "(givesOwnPolicies(role) || sudo",
      "(restricts(role) || sudo",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/token/token-store.ts`, test: TOKENS }, [
    [
      "expired-token-accepted",
      "a token works after its expiry",
      "entry.closing || hasExpired(entry, nowMs))",
      "entry.closing)",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/token/token-store.ts`, test: `${CORE}/token/token-revoker.test.ts` }, [
    [
      "revoked-token-accepted",
      "a revoked token works until the sweep",
      "entry.closing || hasExpired(entry, nowMs))",
      "hasExpired(entry, nowMs))",
    ],
    [
      "child-outlives-expired-parent",
      "the child of an expired token works until the sweep",
      "      if (hasExpired(ancestor, nowMs)) return true;\n",
    ],
    [
      "child-outlives-revoked-parent",
      "the child of a revoked token works until it is marked",
      'return closingOf(tx, hash) === "tree";',
      "return false;",
    ],
    [
      "parent-expiry-unguarded",
      "a node that is behind lets a child write after its parent's shortened expiry",
      '      if (mode === "write" && ancestor.expireTimeMs !== 0) this.lookup(tx, hash, "write");\n',
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/token/token-revoker.ts`, test: `${CORE}/token/token-revoker.test.ts` }, [
    [
      "ended-child-revived",
      "revoke-orphan revives the children of an expired token",
      'wanted === "orphan" && this.#tokens.live(tx, hash, "write", nowMs) === undefined ? "tree" : wanted',
      "wanted",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/token/authenticator.ts`, test: TOKENS }, [
    ["bound-networks-ignored", "a token works from any network", " || !mayComeFrom(entry, remoteAddress)"],
    [
      "expired-batch-token-accepted",
      "a batch token works after its expiry",
      "    if (hasExpired(batch, nowMs)) return undefined;\n",
    ],
    [
      "batch-token-outlives-parent",
      "a batch token works after its parent is revoked",
      "if (parentHash !== undefined && ",
      "if (false && ",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/token/token-policies.ts`, test: TOKENS }, [
    [
      "child-exceeds-parent",
      "a child gets policies that its parent lacks",
      "asked.some((name) => !held.has(name))",
      "false",
    ],
    [
      "root-from-sudo",
      "a token with sudo creates a root token",
      "policies.includes(ROOT_POLICY) && !parent.policies.includes(ROOT_POLICY)",
      "false",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/token/token-policies.ts`, test: `${CORE}/token/token-role.test.ts` }, [
    [
      "role-allows-any-policy",
      "a role issues policies that it does not allow",
      "if (outside.length > 0) {",
      "if (false) {",
    ],
    ["role-forbids-nothing", "a role issues policies that it forbids", "if (refused !== undefined) {", "if (false) {"],
  ]),
  ...mutantsOf({ file: `${CORE}/token/token-use.ts`, test: `${CORE}/token/token-use.test.ts` }, [
    ["last-use-keeps-token", "a token works after its last use", "if (left > 0)", "if (left >= 0)"],
  ]),
  ...mutantsOf({ file: `${CORE}/identity/identities.ts`, test: `${CORE}/identity/identity.test.ts` }, [
    [
      "disabled-entity-accepted",
      "the tokens of a disabled entity work",
      "identity.entity?.disabled === true ? undefined : identity",
      "identity",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/wrapping/response-wrapper.ts`, test: WRAPPING }, [
    [
      "any-token-unwraps",
      "an ordinary token passes as a wrapping token",
      "entry?.policies[0] !== WRAPPING_POLICY",
      "entry === undefined",
    ],
  ]),
];

const POLICY_MUTANTS = [
  ...mutantsOf({ file: `${CORE}/pipeline/authorize.ts`, test: `${CORE}/pipeline/pipeline.test.ts` }, [
    [
      "denial-ignored",
      "a request that no policy grants is served",
      'if (decision.outcome === "denied" && ',
      "if (false && ",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/endpoint/target.ts`, test: `${CORE}/pipeline/pipeline.test.ts` }, [
    ["route-needs-no-sudo", "an engine's protected path needs no sudo", "route.sudo === true || "],
  ]),
  ...mutantsOf({ file: `${CORE}/pipeline/authorize.ts`, test: BATCHES }, [
    [
      "parameters-unchecked",
      "rules for parameters are ignored",
      'if (this.#decision.outcome !== "parameters") return;',
      "if (this.#decision) return;",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/policies/permission.ts`, test: `${CORE}/pipeline/filtered-list.test.ts` }, [
    [
      "list-unfiltered",
      "a filtered list shows all keys",
      "if (filters.length === 0) return undefined;",
      "if (filters) return undefined;",
    ],
  ]),
  ...mutantsOf({ file: `${POLICY}/merged-rule.ts`, test: `${POLICY}/acl.test.ts` }, [
    ["grant-after-deny", "a later rule overrides a deny", "    if (this.denies) {", "    if (false) {"],
  ]),
  ...mutantsOf({ file: `${POLICY}/acl.ts`, test: `${POLICY}/acl.test.ts` }, [
    [
      "wrapping-not-required",
      "a response that must be wrapped is sent plain",
      "return fits ? decision",
      "return true ? decision",
    ],
  ]),
  ...mutantsOf({ file: `${POLICY}/acl.ts`, test: `${POLICY}/acl-security.test.ts` }, [
    ["sudo-unchecked", "a protected path needs no sudo", "query.sudo === true && !decision.sudo", "false"],
  ]),
];

const NAMESPACE_MUTANTS = [
  ...mutantsOf({ file: `${CORE}/identity/identities.ts`, test: `${CORE}/namespaces/isolation.test.ts` }, [
    [
      "token-valid-in-any-namespace",
      "a token is accepted outside of its namespace",
      "enclosingOwner(namespaceOf(tx), token);",
      "enclosingOwner(namespaceOf(tx), token) ?? namespaceOf(tx);",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/pipeline/route.ts`, test: NAMESPACES }, [
    [
      "lock-ignored",
      "a locked namespace serves requests",
      '  requireUnlocked(place.path === "sys/namespaces/api-lock/unlock" ? namespace.parent : namespace);\n',
    ],
    [
      "cluster-endpoint-for-tenants",
      "a tenant reaches an endpoint of the whole cluster",
      "declared !== undefined && declared.namespaced !== true",
      "false",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/common/namespace.ts`, test: NAMESPACES }, [
    ["lock-spares-children", "a lock leaves the namespaces below it open", "return above ?? (", "return ("],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/namespaces/api-lock.ts`, test: NAMESPACES }, [
    [
      "tenant-unlocks-itself",
      "a tenant's administrator unlocks without the key",
      " || ownerId(token) === namespace.id",
    ],
    ["any-key-unlocks", "a wrong key unlocks", 'key !== "" && sha256Hex(utf8(key)) !== namespace.lockHash', "false"],
  ]),
  ...mutantsOf({ file: `${CORE}/wrapping/response-wrapper.ts`, test: NAMESPACES }, [
    [
      "unwrapped-by-neighbour",
      "a response is unwrapped in an unrelated namespace",
      "!isWithin(namespace, here) && !isWithin(here, namespace)",
      "false",
    ],
  ]),
];

const BATCH_AND_STREAM_MUTANTS = [
  ...mutantsOf({ file: `${CORE}/pipeline/admit.ts`, test: BATCHES }, [
    [
      "batch-reads-any-path",
      "a batch reads paths that issue credentials",
      "  if (batch !== undefined) requireHarmlessRead(target);\n",
    ],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/batch/batch-read.ts`, test: BATCHES }, [
    ["batch-with-limited-token", "a token with limited uses reads a batch", "if (bearer.useLimited)", "if (false)"],
  ]),
  ...mutantsOf({ file: `${CORE}/pipeline/batch-writes.ts`, test: BATCH_WRITES }, [
    [
      "batch-writes-any-path",
      "a batch writes to paths that do more than change rows",
      "  if (batchable !== true && batchable !== admitted.asked.operation) throw notBatchable();\n",
    ],
    [
      "batch-writes-without-policy",
      "a write of a batch is not checked against the policies",
      "authorize(attempt, resolved)",
      "authorize({ ...attempt, bearer: undefined }, resolved)",
    ],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/batch/batch-write.ts`, test: BATCH_WRITES }, [
    ["batch-write-with-limited-token", "one use of a token writes a batch", "if (bearer.useLimited)", "if (false)"],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/streams/watch.ts`, test: STREAMS }, [
    [
      "watch-sends-all-changes",
      "a watch names secrets that its token may not read",
      "watched.mayRead(event.change)",
      "true",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/streams/open-streams.ts`, test: STREAMS }, [
    ["stream-ignores-lock", "a stream stays open in a locked namespace", "        requireAvailable(namespace);\n"],
    [
      "idle-stream-unchecked",
      "an idle stream outlives its token",
      "      if (!this.#isChecking) void this.#authorizeAll();\n",
    ],
    ["idle-stream-never-expires", "an idle stream outlives the end of its token", " && nowMs < open.basis.endMs"],
  ]),
];

const CONSUMERS = `${SYSTEM}/consumers/consumers.test.ts`;

const CONSUMER_MUTANTS = [
  // Three checks keep this rule, and all of them ask this function.
  ...mutantsOf({ file: `${CORE}/common/namespace.ts`, test: CONSUMERS }, [
    [
      "report-leaves-namespace",
      "a tenant reports a secret above its namespace",
      "at = at.parent;\n  return at;",
      "at = at.parent;\n  return at ?? namespace;",
    ],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/consumers/token-secrets.ts`, test: CONSUMERS }, [
    ["report-needs-no-read", "a token reports a secret that it may not read", " && this.#mayRead(path)"],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/consumers/consumer-reports.ts`, test: CONSUMERS }, [
    ["reports-share-identity", "a client replaces the report of another", "identity.key", '"all"'],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/consumers/consumers.ts`, test: CONSUMERS }, [
    [
      "folder-shows-all-consumers",
      "a folder lists the consumers of a denied secret",
      'return outcome === "allowed";',
      "return true;",
    ],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/consumers/forget.ts`, test: `${SYSTEM}/consumers/readers.test.ts` }, [
    ["forgets-any-reader", "a token forgets the reader of a denied follower", " && isAllowed(reader.path)"],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/consumers/unreported-readers.ts`, test: CONSUMERS }, [
    [
      "readers-need-no-audit-access",
      "any token lists the readers of a secret",
      "requireAuditAccess(services, context, fields.schemas)",
      "() => {}",
    ],
  ]),
];

const FOLLOWER_READS = "test/quick/engines/links/follower-readers.test.ts";
const LOGOUT = `${SYSTEM}/token/logout.test.ts`;

const ENDING_MUTANTS = [
  ...mutantsOf({ file: `${CORE}/request/request.ts`, test: `${SYSTEM}/offboard/remains.test.ts` }, [
    ["inner-request-held", "a gate holds a step of an offboarding", "mayWait: _mayWait, "],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/offboard/read-places.ts`, test: FOLLOWER_READS }, [
    [
      "sources-not-offboarded",
      "an offboarding leaves out the sources",
      "await this.#endsOf(at, timeMs)",
      "(await this.#endsOf(at, timeMs)).slice(0, 0)",
    ],
  ]),
  ...mutantsOf({ file: `${SYSTEM}/audit/audit-search.ts`, test: FOLLOWER_READS }, [
    [
      "followers-not-searched",
      "a search misses the readers of followers",
      "alsoRead: followers.alsoRead",
      "alsoRead: undefined",
    ],
  ]),
  ...mutantsOf({ file: `${CORE}/token/authenticator.ts`, test: LOGOUT }, [
    ["logged-out-token-accepted", "a token works after its logout", "entry?.isLoggedOut ? undefined : "],
  ]),
];

export const ACCESS_MUTANTS: readonly Mutant[] = [
  ...TOKEN_MUTANTS,
  ...ENDING_MUTANTS,
  ...POLICY_MUTANTS,
  ...REVIEW_MUTANTS,
  ...SHARE_MUTANTS,
  ...NAMESPACE_MUTANTS,
  ...BATCH_AND_STREAM_MUTANTS,
  ...CONSUMER_MUTANTS,
];
