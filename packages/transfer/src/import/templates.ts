/** Compares what the templates of policies make of an entity at both ends. */
import { type PathRule, renderTemplate, type TemplateSelector } from "@strongroom/policy";
import type { AccessModel } from "./access-model.ts";
import type { Ids } from "./ids.ts";
import type { Item } from "./kind.ts";
import { differences } from "./settings.ts";
import { ENTITIES, POLICY } from "./system-kinds.ts";

/** The settings of an entity, a group or an alias that a template can name, besides its ID. */
const NAMED = ["name", "metadata", "custom_metadata"];

export class Templates {
  readonly #source: AccessModel;
  readonly #target: AccessModel;
  readonly #ids: Ids;
  /** The paths of the source's policies that have a template. */
  readonly #policies: readonly string[];
  /** Each distinct template of either end. */
  readonly #selectors: readonly TemplateSelector[];

  constructor({ source, target }: Record<"source" | "target", AccessModel>, ids: Ids) {
    this.#source = source;
    this.#target = target;
    this.#ids = ids;
    this.#policies = source.all(POLICY).flatMap(({ path }) => (templatedRules(source, path).length > 0 ? path : []));
    const rules = [source, target].flatMap((end) => end.all(POLICY).flatMap(({ path }) => templatedRules(end, path)));
    this.#selectors = [...new Map(rules.flatMap(selectorsOf).map((each) => [each.text, each])).values()];
  }

  /** Returns the policies that give `found` other paths than they give `principal` at the source. */
  changedFor(principal: Item, found: Item | undefined): readonly string[] {
    if (principal.kind !== ENTITIES || (found !== undefined && this.#hasSameValues(principal, found))) return [];
    if (found === undefined) return this.#policies;
    const [there, here] = [this.#source.identityOf(principal), this.#target.identityOf(found)];
    return this.#policies.filter((path) => {
      const before = templatedRules(this.#source, path).map(({ template }) => renderTemplate(template, there) ?? "");
      const after = templatedRules(this.#target, path).map(({ template }) => renderTemplate(template, here) ?? "");
      return this.#ids.inPolicy(before.join("\n")) !== after.join("\n");
    });
  }

  /** Says which templates have a value for the entity. A rule with any other template is skipped. */
  shapeOf(principal: Item): string {
    if (principal.kind !== ENTITIES) return "group";
    const identity = this.#source.identityOf(principal);
    return this.#selectors.map(({ resolve }) => Number(resolve(identity) !== undefined)).join("");
  }

  /** True if the entity, its groups and its aliases have the same IDs and values at both ends. */
  #hasSameValues(principal: Item, found: Item): boolean {
    const there = [...this.#source.withGroups([principal]), ...this.#source.aliasesOf(principal)];
    const here = [...this.#target.withGroups([found]), ...this.#target.aliasesOf(found)];
    const isSame = ({ id, body }: Item): boolean => {
      const copy = here.find((each) => each.id === id);
      const values = Object.fromEntries(NAMED.map((name) => [name, body[name]]));
      return copy !== undefined && differences(copy.body, values).length === 0;
    };
    return there.length === here.length && there.every(isSame);
  }
}

export function selectorsOf({ template }: PathRule): readonly TemplateSelector[] {
  return template.filter((part) => typeof part !== "string");
}

function templatedRules(model: AccessModel, path: string): readonly PathRule[] {
  return model.policy(path)?.rules.filter((rule) => selectorsOf(rule).length > 0) ?? [];
}
