/**
 * The hand-written rules that a share would meet. A person can have several sets of them, since each way to log in adds its
 * own policies to those of the entity.
 */
import {
  commonPath,
  mergeRules,
  NO_IDENTITY,
  type PathRule,
  parsePattern,
  RuleSet,
  renderLiterally,
  renderTemplate,
  type TemplateContext,
  widestPattern,
} from "@strongroom/policy/rules";
import { loginName } from "./directory.ts";
import type { Recipient } from "./share.ts";
import type { Holder, ParsedPolicy, State } from "./state.ts";

export interface Login {
  /** A person, or a group that stands for a new member without other policies. */
  readonly who: Recipient;
  readonly rules: RuleSet;
}

/** A holder with those of its policies that matter. */
interface Holding extends Holder {
  readonly policies: ParsedPolicy[];
}

const USER = /^(auth\/.+\/)users\/([^/]+)$/;

export class Logins {
  /** The hand-written policies that have a rule for the paths in question. */
  readonly policies: readonly ParsedPolicy[];
  readonly #state: State;
  readonly #holdings = new Map<string, Holding>();
  /** The tokens and users, by the names of their logins. */
  readonly #byLogin = new Map<string, Holding[]>();
  readonly #ruleSets = new Map<string, RuleSet>();

  private constructor(state: State, policies: readonly ParsedPolicy[]) {
    this.#state = state;
    this.policies = policies;
  }

  /** Takes into account the policies with a rule that `matters`. */
  static async read(state: State, matters: (rule: PathRule) => boolean): Promise<Logins> {
    const policies = state.handWritten().flatMap((policy) => {
      const rules = policy.rules.filter(matters);
      return rules.length === 0 ? [] : { ...policy, rules };
    });
    const logins = new Logins(state, policies);
    for (const policy of policies) for (const holder of await state.holdersOf(policy.name)) logins.#add(holder, policy);
    return logins;
  }

  /** Returns the sets of rules of a person, or of a group and all its members. */
  async of(recipient: Recipient): Promise<readonly Login[]> {
    const { directory } = this.#state;
    const { people, groups } = await directory.membersOf(recipient);
    const logins: Login[] = [];
    for (const id of groups) {
      const { name = recipient.name, policies = [] } = this.#holdings.get(`group ${id}`) ?? {};
      logins.push(await this.#login({ kind: "group", id, name }, policies));
    }
    for (const id of people) {
      const person = (await directory.people()).get(id);
      const names = (person?.logins ?? []).map((name) => name.toLowerCase());
      const who =
        recipient.id === id ? recipient : ({ kind: "person", id, name: names[0] ?? person?.name ?? id } as const);
      const own = this.#holdings.get(`entity ${id}`)?.policies ?? [];
      const ways = [...new Set(names.flatMap((name) => this.#byLogin.get(name) ?? []))];
      const isKnown = names.length > 0 && names.every((name) => ways.some((way) => loginOf(way) === name));
      const sets = [...(isKnown ? [] : [[]]), ...ways.map(({ policies }) => policies)];
      for (const set of sets) logins.push(await this.#login(who, [...new Set([...own, ...set])]));
    }
    return logins;
  }

  /** Returns the holders of a policy that are of one kind. */
  holding(policy: string, kind: "group" | "role"): readonly Holder[] {
    const all = [...this.#holdings.values()];
    return all.filter((each) => each.kind === kind && each.policies.some(({ name }) => name === policy));
  }

  #add(holder: Holder, policy: ParsedPolicy): void {
    const key = `${holder.kind} ${holder.id}`;
    const holding = this.#holdings.get(key) ?? { ...holder, policies: [] };
    if (holding.policies.push(policy) > 1) return;
    this.#holdings.set(key, holding);
    if (holder.kind === "entity" || holder.kind === "group") return;
    for (const name of loginsOf(holder)) {
      const ways = this.#byLogin.get(name) ?? [];
      ways.push(holding);
      this.#byLogin.set(name, ways);
    }
  }

  /** Logins with equal rules share one `RuleSet`, so that it is compared only once. */
  async #login(who: Recipient, policies: readonly ParsedPolicy[]): Promise<Login> {
    const all = policies.toSorted((a, b) => (a.name < b.name ? -1 : 1)).flatMap(({ rules }) => rules);
    const hasTemplates = all.some(({ template }) => template.some((part) => typeof part !== "string"));
    const identity = hasTemplates ? await this.#state.directory.templatesOf(who) : NO_IDENTITY;
    const keyed = all.flatMap((rule) => {
      const pattern = patternOf(rule, identity);
      return pattern === undefined ? [] : [[pattern, rule] as const];
    });
    const key = JSON.stringify(keyed.map(([pattern, { policy, at }]) => [pattern, policy, at.line, at.column]));
    const rules = this.#ruleSets.get(key) ?? new RuleSet(mergeRules(keyed));
    this.#ruleSets.set(key, rules);
    return { who, rules };
  }
}

/** True if the rule can match a path of the pattern, for some identity. */
export function meets(rule: PathRule, pattern: string): boolean {
  return commonPath(widestPattern(rule), parsePattern(pattern)) !== undefined;
}

/** True for the role of an auth method that any number of people may use. */
export function isSharedRole({ id }: Holder): boolean {
  return !USER.test(id);
}

/** Returns the names of the logins that a token or a user belongs to, in lower case. */
export function loginsOf(holder: Holder): readonly string[] {
  return (holder.logins ?? [loginOf(holder)]).map((name) => name.toLowerCase());
}

/** Returns the name of the login that a user stands for, or that has issued a token. */
function loginOf({ kind, id, name }: Holder): string {
  const [, mount, user = ""] = (kind === "role" && USER.exec(id)) || [];
  return mount === undefined ? name.toLowerCase() : loginName(mount, user);
}

/** With a value such as `a+b`, a template grants nothing, but its denies and gates still apply. */
function patternOf(rule: PathRule, identity: TemplateContext): string | undefined {
  const restricts = rule.capabilities.has("deny") || rule.gate !== undefined;
  const literal = restricts ? renderLiterally(rule.template, identity)?.replaceAll("\x01", "+") : undefined;
  return renderTemplate(rule.template, identity) ?? literal;
}
