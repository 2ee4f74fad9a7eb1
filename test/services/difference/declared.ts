/**
 * The declared differences from Vault. Each has a sentence in the manual. One that gives a client of an imported object more
 * access also names the entry by which `strongroom import` finds such objects.
 */
import { isDeepStrictEqual } from "node:util";
import { matchesGlob } from "@strongroom/logical";
import { matchesPattern, type ParameterValue, type PathRule, widestPattern } from "@strongroom/policy";
import { OF_ORIGINS } from "./declared-origins.ts";
import { OF_PKI } from "./declared-pki.ts";
import { OF_TOKEN_ROLES } from "./declared-token-roles.ts";
import { type Evidence, tokenOf } from "./evidence.ts";
import {
  type Declared,
  given,
  isAt,
  isLifetime,
  onlyVaultAdmits,
  onlyWeAdmit,
  texts,
  vaultSays,
  weSay,
} from "./explanation.ts";
import type { Body } from "./step.ts";

const POLICIES = "../reference/policies.md";
const TOKENS = "access/tokens.md";
const IDENTITY = "access/identity.md";
const LOGINS = "logins/README.md";

/** True if the policies have decided: one server has denied the request, or the capabilities differ. */
const isOfPolicies = (evidence: Evidence): boolean =>
  evidence.gap.about.includes("/") ||
  (evidence.gap.about === "answer" && (evidence.vault.status === 403 || evidence.ours.status === 403));

/** True if one of the rules that may match the request lists such a value for one of its parameters. */
function lists(
  { rules, step }: Evidence,
  key: "allowedParameters" | "deniedParameters",
  test: (listed: ParameterValue, sent: unknown) => boolean,
): boolean {
  const query = new URLSearchParams(step.path.split("?")[1]);
  const sent = Object.entries({ ...step.body, ...Object.fromEntries(query) });
  return rules.some((rule) =>
    sent.some(([name, value]) => rule[key]?.get(name.toLowerCase())?.some((listed) => test(listed, value))),
  );
}

/** The path that the policies were asked about. */
const pathOf = ({ gap, step }: Evidence): string => (gap.about.includes("/") ? gap.about : step.path);

/** True if the servers differ about a list, and a pattern matches its path either only with the slash or only without. */
function dependsOnSlash(it: Evidence): boolean {
  const folder = pathOf(it).replace(/\/$/, "");
  const granted = [...texts(it.gap.vault), ...texts(it.gap.ours)];
  const atOneServer = granted.filter((name) => granted.indexOf(name) === granted.lastIndexOf(name));
  // Vault shows all capabilities of the rule that decides a list, so it may have further ones.
  const beyondVault = atOneServer.filter((name) => name === "list" || texts(it.gap.ours).includes(name));
  const isAboutList = it.step.method === "LIST" || beyondVault.join() === "list";
  const patterns = it.rules.map(widestPattern);
  return (
    isOfPolicies(it) &&
    isAboutList &&
    patterns.some((one) => matchesPattern(one, folder) !== matchesPattern(one, `${folder}/`))
  );
}

/** True if a listed value matches what was sent only after both are converted. */
function isRespelled(listed: ParameterValue, sent: unknown): boolean {
  const meaningsOf = (value: unknown): readonly string[] =>
    texts(value)
      .flatMap((text) => text.split(","))
      .map((text) =>
        text
          .trim()
          .toLowerCase()
          .replace(/^3600$/, "1h"),
      );
  const isMeant = (text: string): boolean => meaningsOf(listed).some((glob) => matchesGlob(glob, text));
  const isAsWritten =
    typeof listed === "string" && typeof sent === "string"
      ? matchesGlob(listed, sent)
      : isDeepStrictEqual(listed, sent);
  return !isAsWritten && meaningsOf(sent).some(isMeant);
}

const isSameNumber = (listed: ParameterValue, sent: unknown): boolean =>
  [listed].flat().some((one) => typeof one === "number" && [sent].flat().includes(one));

/** Vault takes a text with commas as a list, and the empty text as the empty list. */
const isList = (_listed: ParameterValue, sent: unknown): boolean => Array.isArray(sent) || /^$|,/.test(String(sent));

const isEmptyList = (_listed: ParameterValue, sent: unknown): boolean => sent === "" || isDeepStrictEqual(sent, []);

/** The values that the client's identity may have for a template. */
function teamsOf({ entity, groups }: Evidence): readonly unknown[] {
  const holders = [entity, ...groups, ...((entity["aliases"] ?? []) as readonly Body[])];
  return holders.flatMap((one) => ["metadata", "custom_metadata"].map((map) => (one[map] as Body | null)?.["team"]));
}

const hasTemplate = (rules: readonly PathRule[], selector: RegExp): boolean =>
  rules.some(({ template }) => template.some((part) => typeof part !== "string" && selector.test(part.text)));

const isOrphanOfRole = (it: Evidence): boolean =>
  isAt(it, /token\/create\//) &&
  given(it, "no_parent") === true &&
  ["orphan", "hasEntity", "identity_policies"].includes(it.gap.about);

const OF_POLICIES: readonly Declared[] = [
  {
    name: "a list that a rule for the path with the slash refuses",
    manual: [POLICIES, "Vault tries the path without the slash first"],
    effect: "stricter",
    explains: dependsOnSlash,
  },
  {
    name: "a list that a rule for the path without the slash refuses",
    manual: [POLICIES, "Vault tries the path without the slash first"],
    effect: "list-of-folder",
    explains: dependsOnSlash,
  },
  {
    name: "the case of an entity's name in a path",
    manual: [POLICIES, "A rule applies to every spelling of a name"],
    effect: "lenient",
    explains: (it) =>
      isOfPolicies(it) &&
      pathOf(it).startsWith("identity/entity/name/") &&
      /[A-Z]/.test(pathOf(it) + String(it.entity["name"])),
  },
  {
    name: "a write to another spelling of an entity's name",
    manual: [IDENTITY, "A write to `entity/name/ann` keeps the name `Ann`"],
    effect: "lenient",
    explains: (it) => {
      const name = String(it.entity["name"]).toLowerCase();
      const writes = it.history.filter(
        ({ step }) => step.method === "POST" && step.path.toLowerCase() === `identity/entity/name/${name}`,
      );
      const spellings = new Set(writes.map(({ step }) => step.path));
      // The policy `default` has a rule for the entity's own name.
      const isOwnName = pathOf(it) === `identity/entity/name/${name}`;
      const dependsOnName = isOwnName || hasTemplate(it.rules, /^identity\.entity\.name$/);
      return isOfPolicies(it) && dependsOnName && spellings.size > 1;
    },
  },
  {
    name: "the capitals of an alias in a template",
    manual: [IDENTITY, "are stored in lower case, as their logins report them"],
    effect: "compared",
    explains: (it) =>
      isOfPolicies(it) &&
      hasTemplate(it.rules, /^identity\.entity\.aliases\.auth_token_\w+\.name$/) &&
      ((it.entity["aliases"] ?? []) as readonly Body[]).some(({ name }) => /[A-Z]/.test(String(name))),
  },
  {
    name: "contradictory wrapping limits in a rule that denies",
    manual: [POLICIES, "is refused in each rule. Vault ignores both in a rule that denies"],
    effect: "stricter",
    explains: (it) => onlyVaultAdmits(it) && weSay(it, /max_wrapping_ttl cannot be less/),
  },
  {
    name: "another spelling of an allowed value",
    manual: [POLICIES, "the evaluator converts the request's value and the rule's values as the endpoint would"],
    effect: "lenient",
    explains: (it) =>
      !isAt(it, /^old\//) && isOfPolicies(it) && onlyWeAdmit(it) && lists(it, "allowedParameters", isRespelled),
  },
  {
    name: "another spelling of a denied value",
    manual: [POLICIES, "the evaluator converts the request's value and the rule's values as the endpoint would"],
    effect: "stricter",
    explains: (it) => !isAt(it, /^old\//) && isOfPolicies(it) && lists(it, "deniedParameters", isRespelled),
  },
  {
    name: "the old name of a denied parameter",
    manual: [POLICIES, "`token_policies` also matches its old name `policies`"],
    effect: "stricter",
    explains: (it) =>
      isOfPolicies(it) &&
      Object.keys(it.step.body ?? {}).some(
        (name) => name.startsWith("token_") && it.rules.some((rule) => rule.deniedParameters?.has(name.slice(6))),
      ),
  },
  {
    name: "a path with a slash needs the rule without it",
    manual: [POLICIES, "For other operations on a path that ends in a slash"],
    effect: "stricter",
    explains: ({ gap }) => gap.about.endsWith("/"),
  },
  {
    name: "an asterisk among the allowed values",
    manual: [POLICIES, 'The value `"*"` of a parameter means any string'],
    effect: "asterisk",
    explains: (it) => isOfPolicies(it) && onlyWeAdmit(it) && lists(it, "allowedParameters", (listed) => listed === "*"),
  },
  {
    name: "an asterisk among the denied values",
    manual: [POLICIES, 'The value `"*"` of a parameter means any string'],
    effect: "stricter",
    explains: (it) => isOfPolicies(it) && lists(it, "deniedParameters", (listed) => listed === "*"),
  },
  {
    name: "a denied value inside a list",
    manual: [POLICIES, "A list in a parameter that the endpoint does not declare is compared as a whole"],
    effect: "denied-in-list",
    explains: (it) => isAt(it, /^old\//) && onlyWeAdmit(it) && lists(it, "deniedParameters", isList),
  },
  {
    name: "allowed values inside a list",
    manual: [POLICIES, "A list in a parameter that the endpoint does not declare is compared as a whole"],
    effect: "stricter",
    explains: (it) => isAt(it, /^old\//) && onlyVaultAdmits(it) && lists(it, "allowedParameters", isList),
  },
  {
    name: "an allowed number",
    manual: [POLICIES, "A number among the values of a parameter matches that number"],
    effect: "lenient",
    explains: (it) => isOfPolicies(it) && onlyWeAdmit(it) && lists(it, "allowedParameters", isSameNumber),
  },
  {
    name: "a denied number",
    manual: [POLICIES, "A number among the values of a parameter matches that number"],
    effect: "stricter",
    explains: (it) => isOfPolicies(it) && lists(it, "deniedParameters", isSameNumber),
  },
  {
    name: "an empty list",
    manual: [POLICIES, "An empty list often lifts a restriction"],
    effect: "stricter",
    explains: (it) => isOfPolicies(it) && lists(it, "allowedParameters", isEmptyList),
  },
  {
    name: "an ignored value for a required parameter",
    manual: [POLICIES, "does not satisfy `required_parameters`"],
    effect: "stricter",
    explains: (it) =>
      isOfPolicies(it) && it.rules.some((rule) => rule.requiredParameters.some((name) => given(it, name) === "")),
  },
  {
    name: "the metadata of a secret ID in a template",
    manual: [IDENTITY, "The metadata of an AppRole alias is only `role_name`"],
    effect: "alias-metadata",
    explains: (it) =>
      isOfPolicies(it) &&
      hasTemplate(it.rules, /^identity\.entity\.aliases\.auth_approle_\w+\.metadata\.team$/) &&
      ((it.entity["aliases"] ?? []) as readonly Body[]).some(({ metadata }) => (metadata as Body | null)?.["team"]),
  },
  {
    name: "a slash or an empty value in a template",
    manual: [POLICIES, "A rule with an unsafe value grants nothing"],
    effect: "stricter",
    explains: (it) =>
      isOfPolicies(it) && hasTemplate(it.rules, /\.team$/) && teamsOf(it).some((team) => team === "" || team === "a/b"),
  },
  {
    name: "a wildcard as the value of a template",
    manual: [POLICIES, "a template with an unsafe value still restricts"],
    effect: "unsafe-value",
    explains: (it) =>
      isOfPolicies(it) && hasTemplate(it.rules, /\.team$/) && teamsOf(it).some((team) => team === "*" || team === "+"),
  },
];

const OF_TOKENS: readonly Declared[] = [
  {
    name: "the last use of a token",
    manual: [TOKENS, "The last use of a token can ask about the token itself"],
    effect: "lenient",
    explains: (it) =>
      isAt(it, /-self$/) && vaultSays(it, /invalid token|token not found/) && (it.token["num_uses"] ?? -1) === -1,
  },
  {
    name: "the lookup of a spent token",
    manual: [TOKENS, "A token cannot be looked up after its last use"],
    effect: "stricter",
    explains: (it) => isAt(it, /token\/lookup$/) && it.vault.facts["num_uses"] === -1,
  },
  {
    name: "no_parent at create-orphan",
    manual: [TOKENS, "`create-orphan` takes `no_parent` without `sudo`"],
    effect: "lenient",
    explains: (it) => isAt(it, /create-orphan$/) && vaultSays(it, /required to create orphan token/),
  },
  {
    name: "no_parent with a role, without sudo",
    manual: [TOKENS, "`no_parent` also applies to a token from a role"],
    effect: "stricter",
    explains: (it) => isAt(it, /token\/create\//) && weSay(it, /required to create orphan token/),
  },
  {
    name: "no_parent with a role, for a client that may create any orphan",
    manual: [TOKENS, "`no_parent` also applies to a token from a role"],
    effect: "lenient",
    explains: (it) =>
      isOrphanOfRole(it) &&
      (texts(it.token["policies"]).includes("root") ||
        it.rules.some(
          (rule) => rule.capabilities.has("sudo") && matchesPattern(widestPattern(rule), "auth/token/create"),
        )),
  },
  {
    name: "no_parent with a role",
    manual: [TOKENS, "`no_parent` also applies to a token from a role"],
    effect: "orphan",
    explains: isOrphanOfRole,
  },
  {
    name: "a renewal without an increment",
    manual: [TOKENS, "A renewal without an increment uses the TTL with which the token was created"],
    effect: "lenient",
    explains: (it) => isAt(it, /renew-self$/) && isLifetime(it) && given(it, "increment") === undefined,
  },
  {
    name: "a role cannot raise the explicit maximum",
    manual: [TOKENS, "A role cannot raise the explicit maximum of an existing token"],
    effect: "stricter",
    explains: (it) =>
      isAt(it, /renew-self$/) &&
      isLifetime(it) &&
      Object.keys(it.role).length > 0 &&
      [it.role, it.token, ...it.history.map(({ step }) => step.body)].some(
        (body) => body?.["token_explicit_max_ttl"] || body?.["explicit_max_ttl"],
      ),
  },
  {
    name: "root among the policies of a role",
    manual: [TOKENS, "`root` among a role's `allowed_policies` does not remove the others"],
    effect: "lenient",
    explains: (it) => vaultSays(it, /must be subset of the role's allowed policies \(\["root"\]\)/),
  },
  {
    name: "a request of a disabled entity spends no use",
    manual: [TOKENS, "A request that is refused for its disabled or deleted entity spends no use"],
    effect: "lenient",
    explains: (it) => {
      const token = tokenOf(it.step);
      const issued = it.history.find(({ outcome }) => token in outcome.bound)?.outcome.facts;
      const wasRefused = it.history.some(({ step, outcome }) => step.as === token && outcome.status === 403);
      const isSpentAtVault = it.gap.about === "num_uses" || (onlyWeAdmit(it) && (it.token["num_uses"] ?? -1) === -1);
      return isSpentAtVault && wasRefused && Number(issued?.["num_uses"]) > 0 && issued?.["hasEntity"] === true;
    },
  },
  {
    name: "the role's limits on a batch token",
    manual: [TOKENS, "A batch token from a role lives at most as long as the role's period and explicit maximum"],
    effect: "stricter",
    explains: (it) => isAt(it, /token\/create\//) && isLifetime(it) && it.ours.facts["token_type"] === "batch",
  },
  {
    name: "the lifetime of a root token with an explicit maximum",
    manual: [TOKENS, "A root token with an explicit maximum gets the mount's lifetimes"],
    effect: "stricter",
    explains: (it) => isLifetime(it) && texts(it.ours.facts["token_policies"]).includes("root"),
  },
  {
    name: "the entity of a root token",
    manual: [TOKENS, "It gets no policies from an entity"],
    effect: "stricter",
    explains: ({ ours, token, gap }) =>
      gap.about === "identity_policies" && texts(ours.facts["token_policies"] ?? token["policies"]).includes("root"),
  },
  {
    name: "a root token whose entity has policies",
    manual: [TOKENS, "It gets no policies from an entity"],
    effect: "lenient",
    explains: (it) =>
      (it.vault.status === 500 || vaultSays(it, /child policies must be subset of parent/)) &&
      texts(it.token["policies"]).includes("root") &&
      texts(it.token["identity_policies"]).length > 0,
  },
  {
    name: "revoking a token that does not exist",
    manual: [TOKENS, "Revoking a token that does not exist succeeds"],
    effect: "lenient",
    explains: (it) => isAt(it, /revoke-orphan$/) && vaultSays(it, /not found/),
  },
  {
    name: "revoking a batch token that has ended",
    manual: [TOKENS, "It cannot be renewed or revoked alone"],
    effect: "stricter",
    explains: (it) => weSay(it, /batch tokens cannot be revoked/) && Object.keys(it.token).length === 0,
  },
  {
    name: "a wrapped 404",
    manual: [TOKENS, "Errors, empty responses"],
    effect: "stricter",
    explains: ({ step, gap }) => step.wrapTtl !== undefined && gap.vault === "admitted" && gap.ours === "absent",
  },
];

const OF_LOGINS: readonly Declared[] = [
  {
    name: "a secret ID that outlives the mount's maximum",
    manual: [LOGINS, "The mount's `max_lease_ttl` does not limit the lifetime of a secret ID"],
    effect: "secret-id-ttl",
    explains: (it) =>
      isAt(it, /secret-id$/) && isLifetime(it) && Number(it.role["secret_id_ttl"]) > Number(it.gap.vault),
  },
  {
    name: "the same, from a role whose secret IDs need not expire",
    manual: [LOGINS, "The mount's `max_lease_ttl` does not limit the lifetime of a secret ID"],
    effect: "lenient",
    explains: (it) => isAt(it, /secret-id$/) && isLifetime(it) && it.role["secret_id_ttl"] === 0,
  },
  {
    name: "a refused login spends no use",
    manual: [LOGINS, "A refused login spends no use of its secret ID"],
    effect: "lenient",
    explains: (it) =>
      vaultSays(it, /invalid role or secret ID/) &&
      it.history.some(
        ({ step, outcome }) => outcome.answer === "refused" && step.body?.["secret_id"] === given(it, "secret_id"),
      ),
  },
  {
    name: "a login from outside the token's networks",
    manual: [LOGINS, "A login from outside `token_bound_cidrs` is refused"],
    effect: "stricter",
    explains: (it) => {
      const issued = it.history.find(({ outcome }) => String(given(it, "secret_id")).slice(1, -1) in outcome.bound);
      const isOutside = (body: Body | undefined): boolean => texts(body?.["token_bound_cidrs"]).join() === "10.0.0.0/8";
      return isAt(it, /login$/) && it.ours.status === 403 && (isOutside(it.role) || isOutside(issued?.step.body));
    },
  },
  {
    name: "a secret ID with wider networks than its role has now",
    manual: [LOGINS, "a secret ID works from the addresses that are in both"],
    effect: "lenient",
    explains: (it) => isAt(it, /login$/) && vaultSays(it, /subset relationship between CIDR blocks/),
  },
  {
    name: "the policies of a disabled entity",
    manual: [IDENTITY, "The tokens of a disabled entity show no `identity_policies`"],
    effect: "stricter",
    explains: ({ gap, entity }) => gap.about === "identity_policies" && entity["disabled"] === true,
  },
  {
    name: "an address as a network",
    manual: [LOGINS, "A single address is a network everywhere"],
    effect: "lenient",
    explains: (it) => vaultSays(it, /invalid CIDR address: 127\.0\.0\.1 ?$/),
  },
  {
    name: "an empty value in metadata",
    manual: [IDENTITY, "The metadata of an alias or a secret ID may have empty values"],
    effect: "lenient",
    explains: (it) => vaultSays(it, /(?:invalid value for|length of value for) key "team"/),
  },
  {
    name: "a second alias of one auth method",
    manual: [IDENTITY, "An entity has one alias for each mount of an auth method"],
    effect: "stricter",
    explains: (it) => weSay(it, /Alias already exists for requested entity|has another alias of this auth method/),
  },
];

const OF_KV: readonly Declared[] = [
  {
    name: "a secret that keeps fewer versions than its mount",
    manual: ["engines/kv.md", "The secret's own value applies even if the mount's is greater"],
    effect: "stricter",
    explains: (it) => {
      const limits = (path: RegExp): boolean =>
        it.history.some(({ step }) => path.test(step.path) && Number(step.body?.["max_versions"]) > 0);
      const lacksVersion = it.gap.about === "versions" || (it.gap.vault === "admitted" && it.gap.ours === "absent");
      return isAt(it, /^kv\//) && lacksVersion && limits(/^kv\/config/) && limits(/^kv\/metadata/);
    },
  },
];

export const DECLARED: readonly Declared[] = [
  ...OF_POLICIES,
  ...OF_TOKENS,
  ...OF_ORIGINS,
  ...OF_TOKEN_ROLES,
  ...OF_LOGINS,
  ...OF_KV,
  ...OF_PKI,
];

/** Returns the difference that explains a gap. One that is `stricter` explains no gap in which Strongroom is wider. */
export function declaredFor(evidence: Evidence): Declared | undefined {
  const isWider = evidence.gap.direction === "wider";
  return DECLARED.find(({ effect, explains }) => !(isWider && effect === "stricter") && explains(evidence));
}
