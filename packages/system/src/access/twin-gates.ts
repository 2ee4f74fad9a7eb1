/** Finds the gates that requests within a pattern share with other routes. Their rules may lie outside of the pattern. */
import type { Namespace } from "@strongroom/core/common";
import type { SystemBackend } from "@strongroom/core/endpoint";
import { commonPath, compileAcl, type PathPattern, Patterns, type Policy, parsePattern } from "@strongroom/policy";
import { type Access, accessTo, HolderAccess } from "./holder-access.ts";
import type { HolderList } from "./holder-list.ts";
import type { Holder } from "./holders.ts";
import type { PatternQuestion } from "./pattern-question.ts";
import { sentAs } from "./policy-body.ts";
import { pacerOfAcl, type Review } from "./review.ts";
import { sharedRequests } from "./shared-effects.ts";

/** Each is compared with each rule of a holder. */
const PARTS_MAX = 2000;
const WITH_APPROVAL: Access = { rules: [], conditions: ["approval"] };

export interface ReviewParts {
  readonly review: Review;
  readonly systems: readonly SystemBackend[];
  readonly list: HolderList;
}

/** Looks only at the holders that have a gate, since it needs all of their rules. */
export class TwinGates {
  readonly #parts: ReviewParts;
  readonly #home: Namespace;
  readonly #question: PatternQuestion;
  readonly #access: HolderAccess;
  readonly #shared = new Map<string, readonly string[]>();

  constructor(parts: ReviewParts, home: Namespace, question: PatternQuestion) {
    this.#parts = parts;
    this.#home = home;
    this.#question = question;
    this.#access = new HolderAccess(parts.review, home, {
      relevantRules: ({ rules }) => rules,
      answer: (policies, { templates }) => this.#answer(policies, templates),
    });
  }

  /** Returns `found`, the holder's access by the question, with the condition `approval` if a part of it meets such a gate. */
  async added(holder: Holder, found: Access): Promise<Access> {
    const hasGate = holder.policySets.some((names) => names.some((name) => this.#question.gatedPolicies.has(name)));
    if (!hasGate || found.conditions.includes("approval")) return found;
    const isGated = (await this.#access.of(holder))?.conditions.includes("approval") === true;
    return isGated ? { ...found, conditions: [...found.conditions, "approval"] } : found;
  }

  async #answer(policies: readonly Policy[], templates: Holder["templates"]): Promise<Access | undefined> {
    const { pattern, operation, resolve } = this.#question;
    const acl = compileAcl(policies, templates);
    const pacer = pacerOfAcl(this.#parts.review, "ask about a narrower path");
    const parts = new Set([pattern]);
    // Some twins are a narrow part of their route, which only the gated side names.
    for (const other of [parsePattern(pattern), ...acl.gated.map((rule) => rule.pattern)])
      for (const part of await this.#partsSharedWith(other)) parts.add(part);
    const scopes = [...parts].map((part) => parsePattern(part));
    let isGated = false;
    await new Patterns(acl.allRules.map((rule) => rule.pattern)).visit(scopes, pacer, (path) => {
      const asked = (operation === "list" || operation === "scan") && !path.endsWith("/") ? `${path}/` : path;
      isGated ||= accessTo(acl, { ...resolve(asked), operation })?.conditions.includes("approval") === true;
    });
    return isGated ? WITH_APPROVAL : undefined;
  }

  /** Returns the parts of the pattern that have the effect of a request within `other`, or are such a request. */
  async #partsSharedWith(other: PathPattern): Promise<readonly string[]> {
    const { review, systems, list } = this.#parts;
    const { pattern, operation } = this.#question;
    const known = this.#shared.get(other.key);
    if (known !== undefined) return known;
    const [asked, within, parts] = [parsePattern(pattern), [other], new Set<string>()];
    for await (const request of sharedRequests({ ...review, systems, home: this.#home }, { near: within, within })) {
      for (const each of [request, ...request.effect].filter((one) => one.operation === sentAs(operation))) {
        const part = commonPath(asked, parsePattern(each.path));
        if (part !== undefined) parts.add(part);
      }
      if (parts.size <= PARTS_MAX) continue;
      list.warn("the pattern has too many routes to find all that need an approval: ask about a part of it", "doubts");
      break;
    }
    this.#shared.set(other.key, [...parts]);
    return [...parts];
  }
}
