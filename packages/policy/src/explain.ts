/**
 * Explains why a request is allowed or denied, in sentences: the rule that decided and those it overruled, or the
 * missing line.
 *
 * What may be disclosed: every client can learn about its own token what `sys/capabilities-self` and a request would
 * show anyway. That is the outcome, the required capability, what is granted on the path, and a rule that would grant
 * the rest, built from the query alone. The position and text of rules, and whether a denial is explicit or the
 * default, are shown only to clients that may read all of the token's policies; others cannot distinguish an explicit
 * deny from a missing rule. Mounts and secrets are not read here, so nothing reveals what exists.
 */
import { type CompiledAcl, NEEDED } from "./acl.ts";
import type { AclQuery, Decision, DecisionReason } from "./decision.ts";
import { describeFactors } from "./gate.ts";
import type { MergedRule } from "./merged-rule.ts";
import { type Precedence, precedenceOf } from "./path-pattern.ts";
import type { Capability, RuleOrigin } from "./policy.ts";
import { parseTemplate } from "./template.ts";

export interface Explanation {
  readonly outcome: Decision["outcome"];
  /**
   * `open`: the path needs no policy. `not-granted`: nothing grants it or a deny removes it, and the client may not
   * know which. `restricted`: the path is granted, but the rule has further conditions for the request.
   */
  readonly reason: DecisionReason["type"] | "not-granted" | "restricted" | "open";
  /** The capability that the operation needs; undefined for help. */
  readonly capability: Capability | undefined;
  /** One sentence. */
  readonly text: string;
  /** The capabilities on the path, as `sys/capabilities` lists them. */
  readonly granted: readonly string[];
  /** The rules that decided, if the client may read them. */
  readonly rules: readonly RuleOrigin[];
  /** Matching rules that do not apply, with the reason. */
  readonly overruled: readonly (RuleOrigin & { readonly because: string })[];
  /** A rule in HCL that would allow the request, if there is one. */
  readonly suggestion: string | undefined;
  readonly hints: readonly string[];
}

/** `mayRead`: the client may read all policies of the token in question. */
export function explain(acl: CompiledAcl, query: AclQuery, mayRead: boolean): Explanation {
  const decision = acl.check(query);
  const capability = query.operation === "help" ? undefined : NEEDED[query.operation];
  const granted = acl.capabilities(query.path, query.canonicalPath, query.spelling, query.possibleSpelling);
  const reason = mayRead ? decision.reason.type : withheld(decision, granted, capability);
  const tellsRules = mayRead && decision.rules.length > 0;
  return {
    outcome: decision.outcome,
    reason,
    capability,
    text: sentence(query, decision, reason, mayRead),
    granted,
    rules: tellsRules ? acl.deciding(query).flatMap(({ origins }) => origins) : [],
    overruled: mayRead ? overruled(acl, query) : [],
    suggestion: suggestion(acl, query, reason, capability),
    hints: decision.outcome === "denied" ? hints(acl, query) : filterHints(acl, query, mayRead),
  };
}

/** Explains the decision for a path that is not subject to policies, such as a login. */
export function explainOpen(acl: CompiledAcl, { path, canonicalPath, spelling, operation }: AclQuery): Explanation {
  return {
    outcome: "allowed",
    reason: "open",
    capability: undefined,
    text: `${operation} on ${JSON.stringify(path)} is allowed: the path needs no policy`,
    granted: acl.capabilities(path, canonicalPath, spelling),
    rules: [],
    overruled: [],
    suggestion: undefined,
    hints: [],
  };
}

/** The reason, limited to what the outcome and `sys/capabilities` reveal. */
function withheld(
  { outcome, reason }: Decision,
  granted: readonly string[],
  capability: Capability | undefined,
): Explanation["reason"] {
  if (outcome === "allowed" || reason.type === "approval") return reason.type;
  if (reason.type === "missing-capability") return granted[0] === "deny" ? "not-granted" : reason.type;
  return capability !== undefined && granted.includes(capability) ? "restricted" : "not-granted";
}

function sentence(query: AclQuery, decision: Decision, told: Explanation["reason"], mayRead: boolean): string {
  const what = `${query.operation} on ${JSON.stringify(query.path)}`;
  if (told === "not-granted") return `${what} is denied: no matching rule grants it`;
  if (told === "restricted") return `${what} is granted only with other parameters, or for a wrapped response`;
  const rule = mayRead ? placesOf(decision.rules) : "the matching rule";
  return describe(what, rule, decision.reason);
}

function describe(what: string, rule: string, reason: DecisionReason): string {
  switch (reason.type) {
    case "root":
      return `${what} is allowed: the root policy allows everything`;
    case "help":
      return `${what} is allowed: every token can request help`;
    case "granted":
      return `${what} is allowed: ${rule} grants it`;
    case "no-rule":
      return `${what} is denied: no rule matches the path`;
    case "explicit-deny":
      return `${what} is denied: ${rule} denies it, whatever else is granted on that pattern`;
    case "missing-capability":
      return `${what} is denied: ${rule} does not grant ${reason.capability}`;
    case "wrapping": {
      const least = reason.minTtlSeconds === 0 ? "" : ` for at least ${reason.minTtlSeconds}s`;
      const most = reason.maxTtlSeconds === 0 ? "" : ` for at most ${reason.maxTtlSeconds}s`;
      return `${what} is denied: ${rule} requires a wrapped response${least}${most}`;
    }
    case "approval":
      return `${what} is allowed only with approval: ${reason.isShared ? "a rule for another path with the same effect" : rule} requires ${describeFactors(reason.gate.factors)}`;
    case "parameters-unread":
      return `${what} depends on its parameters, which ${rule} restricts`;
    case "parameter-missing":
      return `${what} is denied: ${rule} requires the parameter ${JSON.stringify(reason.parameter)}`;
    case "parameter-denied":
      return `${what} is denied: ${rule} denies the parameter ${JSON.stringify(reason.parameter)}, or this value of it`;
    case "parameter-not-allowed":
      return `${what} is denied: ${rule} does not allow the parameter ${JSON.stringify(reason.parameter)}, or this value of it`;
  }
}

/** For example `policy "app", line 3 (path "secret/*")`. */
function placesOf(rules: readonly RuleOrigin[]): string {
  return rules
    .map(({ policy, pattern, at, share }) =>
      share ? `the ${policy}` : `policy ${JSON.stringify(policy)}, line ${at.line} (path ${JSON.stringify(pattern)})`,
    )
    .join(" with ");
}

const BECAUSE: Readonly<Record<Precedence, string>> = {
  exact: "an exact path wins over a pattern",
  "later-wildcard": "its first + or its * comes earlier",
  "no-glob": "it ends in *, and the other does not",
  "fewer-plus": "it has more + segments",
  longer: "it is shorter",
  alphabet: "it comes first in the alphabet",
};

function overruled(acl: CompiledAcl, query: AclQuery): Explanation["overruled"] {
  const deciding = acl.deciding(query, undefined, "policies");
  const winner = deciding.find((rule) => !acl.narrowingRules.includes(rule)) ?? deciding[0];
  if (winner === undefined) return [];
  const limits = acl.deciding(query);
  return acl.matching(query).flatMap((rule) => {
    if (deciding.includes(rule) || limits.includes(rule.asLimit()) || rule.sources[0]?.share) return [];
    const because = reasonOf(winner, rule);
    return rule.origins.map((origin) => ({ ...origin, because }));
  });
}

function reasonOf(winner: MergedRule, loser: MergedRule): string {
  // An exact rule without the slash has lower priority than the one with it; so has a pattern.
  if (loser.pattern.kind === "exact") return "the path with the trailing slash has priority";
  return BECAUSE[precedenceOf(winner.pattern, loser.pattern)];
}

/**
 * An exact rule that repeats what is already granted there, since it would be the only one that applies. None if there
 * is an explicit deny: more rules do not help, and advice to get around it would be wrong.
 */
function suggestion(
  acl: CompiledAcl,
  query: AclQuery,
  reason: Explanation["reason"],
  capability: Capability | undefined,
): string | undefined {
  if (capability === undefined) return undefined;
  if (reason !== "no-rule" && reason !== "not-granted" && reason !== "missing-capability") return undefined;
  const path = (query.canonicalPath ?? query.path).replace(/^\/+/, "");
  const listed = query.operation === "list" || query.operation === "scan";
  // A path with a trailing slash that is not being listed must be granted without it as well.
  const patterns = path.endsWith("/") && !listed ? [path.slice(0, -1), path] : [path];
  if (!patterns.every(meansItself)) return undefined;
  return patterns
    .map((pattern) => {
      const sudo = query.sudo === true ? ["sudo"] : [];
      const granted = acl.capabilities(pattern, pattern, query.spelling).filter((name) => name !== "deny");
      const wanted = [...new Set([...granted, capability, ...sudo])].sort();
      const list = wanted.map((name) => JSON.stringify(name)).join(", ");
      return `path ${JSON.stringify(pattern)} {\n  capabilities = [${list}]\n}\n`;
    })
    .join("\n");
}

/** True if a rule with this path would match only the path itself. */
function meansItself(path: string): boolean {
  const template = parseTemplate(path);
  return path !== "" && !/[*+]/.test(path) && template.ok && template.parts.every((part) => typeof part === "string");
}

function filterHints(acl: CompiledAcl, query: AclQuery, mayRead: boolean): readonly string[] {
  return acl.listFilters(query).map(({ text }) => {
    const path = mayRead ? JSON.stringify(text) : "the path that the rule names for it";
    return `the response is filtered: a key needs read, and a folder list, on ${path}`;
  });
}

const KV_PARTS: ReadonlySet<string> = new Set(["data", "metadata", "delete", "undelete", "destroy", "subkeys"]);

/** Hints about the most frequent causes of denials. */
function hints(acl: CompiledAcl, { canonicalPath, ...written }: AclQuery): readonly string[] {
  const query: AclQuery = { ...written, path: canonicalPath ?? written.path };
  const found: string[] = [];
  const [mount, part, ...rest] = query.path.split("/");
  if (mount !== undefined && part !== undefined && KV_PARTS.has(part) && rest.length > 0) {
    const without = [mount, ...rest].join("/");
    if (acl.check({ ...query, path: without }).outcome === "allowed") {
      found.push(
        `it is granted on ${JSON.stringify(without)}: rules for KV version 2 need ${mount}/${part}/…, like the API`,
      );
    }
  }
  const below = { ...query, path: `${query.path}/x` };
  const wider = acl.deciding(below).some(({ pattern }) => pattern.key === `${query.path}/*`);
  if (wider && acl.check(below).outcome === "allowed") {
    found.push("it is granted below the path: a rule that ends in /* does not match the path without the slash");
  }
  return found;
}
