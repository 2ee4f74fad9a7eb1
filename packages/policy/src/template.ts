/**
 * Templates in a rule's path, such as `{{identity.entity.name}}`. A text is parsed once, with its policy, and rendered
 * for each identity. A value that could widen the path (`*`, `+`, `/` or an empty text) is unsafe and grants nothing:
 * names and metadata are often written by the users whom the policy is meant to restrict.
 */
import type { TemplateAlias, TemplateContext } from "./template-context.ts";

/** A literal text or a `{{…}}`. */
export type TemplatePart = string | TemplateSelector;

export interface TemplateSelector {
  /** The selector as written, without surrounding blanks. */
  readonly text: string;
  readonly resolve: (context: TemplateContext) => string | undefined;
}

/** The parts of a template, or its error. */
export type ParsedTemplate =
  | { readonly ok: true; readonly parts: readonly TemplatePart[] }
  | { readonly ok: false; readonly problem: string };

/** Of all values in one text. No path is that long, so a rule that exceeds it would match no request. */
const MAX_VALUES_LENGTH = 8192;

export function parseTemplate(text: string): ParsedTemplate {
  const parts: TemplatePart[] = [];
  let at = 0;
  for (;;) {
    const open = text.indexOf("{{", at);
    const literal = open < 0 ? text.slice(at) : text.slice(at, open);
    if (literal.includes("}}")) return { ok: false, problem: "a }} without its {{" };
    if (literal !== "") parts.push(literal);
    if (open < 0) return { ok: true, parts };
    const close = text.indexOf("}}", open + 2);
    if (close < 0) return { ok: false, problem: "a {{ without its }}" };
    const name = text.slice(open + 2, close).trim();
    const resolve = selectorOf(name);
    if (resolve === undefined) return { ok: false, problem: `policies do not support the template {{${name}}}` };
    parts.push({ text: name, resolve });
    at = close + 2;
  }
}

/** The text for this identity, or undefined if one of its parts has no usable value. */
export function renderTemplate(parts: readonly TemplatePart[], context: TemplateContext): string | undefined {
  let text = "";
  let left = MAX_VALUES_LENGTH;
  for (const part of parts) {
    const value = typeof part === "string" ? part : resolveSelector(part, context);
    if (typeof part !== "string") left -= value?.length ?? 0;
    if (value === undefined || left < 0) return undefined;
    text += value;
  }
  return text;
}

/**
 * The pattern for this identity, whatever its values are; undefined if one is missing. Only the rule's own wildcards
 * remain. Any other `+` or `*` is escaped, so the pattern is for paths from `escapeWildcards`.
 */
export function renderLiterally(parts: readonly TemplatePart[], context: TemplateContext): string | undefined {
  let text = "";
  let left = MAX_VALUES_LENGTH;
  for (const part of parts) {
    const value = typeof part === "string" ? part : part.resolve(context);
    if (typeof part !== "string") left -= value?.length ?? 0;
    if (value === undefined || left < 0) return undefined;
    text += typeof part === "string" ? value : escapeWildcards(value);
  }
  const glob = text.endsWith("*") ? "*" : "";
  const segments = text.slice(0, text.length - glob.length).split("/");
  return segments.map((segment) => (segment === "+" ? segment : escapeWildcards(segment))).join("/") + glob;
}

/** Replaces `+` and `*` by control characters, which no path contains. */
export function escapeWildcards(text: string): string {
  return text.replaceAll("+", "\x01").replaceAll("*", "\x02");
}

/** The selector's value; undefined if it could change the meaning of the rest of the path. */
export function resolveSelector(selector: TemplateSelector, context: TemplateContext): string | undefined {
  const value = selector.resolve(context);
  return value === undefined || !isPlain(value) ? undefined : value;
}

/** True for a part of one segment: not empty, and without wildcards, slashes, braces and unprintable characters. */
function isPlain(value: string): boolean {
  return value !== "" && !/[*+/{}\\\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(value) && value !== "." && value !== "..";
}

function selectorOf(text: string): TemplateSelector["resolve"] | undefined {
  const entity = after(text, "identity.entity.");
  if (entity !== undefined) return entitySelector(entity);
  const byId = after(text, "identity.groups.ids.");
  if (byId !== undefined) return groupSelector(byId, "id");
  const byName = after(text, "identity.groups.names.");
  return byName === undefined ? undefined : groupSelector(byName, "name");
}

function entitySelector(text: string): TemplateSelector["resolve"] | undefined {
  if (text === "id") return ({ entity }) => entity?.id;
  if (text === "name") return ({ entity }) => entity?.name;
  const key = after(text, "metadata.");
  if (key !== undefined) return ({ entity }) => entity?.metadata.get(key);
  const alias = after(text, "aliases.");
  if (alias === undefined) return undefined;
  const [accessor, rest] = splitOnce(alias);
  const member = rest === undefined || accessor === "" ? undefined : aliasMember(rest);
  if (member === undefined) return undefined;
  return ({ entity }) => {
    const found = entity?.aliases.get(accessor);
    return found === undefined ? undefined : member(found);
  };
}

function aliasMember(text: string): ((alias: TemplateAlias) => string | undefined) | undefined {
  if (text === "id") return (alias) => alias.id;
  if (text === "name") return (alias) => alias.name;
  const key = after(text, "metadata.");
  if (key !== undefined) return (alias) => alias.metadata.get(key);
  const customKey = after(text, "custom_metadata.");
  return customKey === undefined ? undefined : (alias) => alias.customMetadata.get(customKey);
}

function groupSelector(text: string, by: "id" | "name"): TemplateSelector["resolve"] | undefined {
  const [wanted, member] = splitOnce(text);
  if (member === undefined || wanted === "") return undefined;
  const key = after(member, "metadata.");
  if (member !== "id" && member !== "name" && key === undefined) return undefined;
  return ({ groups }) => {
    const group = groups.find((candidate) => candidate[by] === wanted);
    if (group === undefined) return undefined;
    return key === undefined ? group[member as "id" | "name"] : group.metadata.get(key);
  };
}

/** The text after `prefix`, which must not be empty. */
function after(text: string, prefix: string): string | undefined {
  return text.startsWith(prefix) && text.length > prefix.length ? text.slice(prefix.length) : undefined;
}

function splitOnce(text: string): readonly [string, string | undefined] {
  const dot = text.indexOf(".");
  return dot < 0 ? [text, undefined] : [text.slice(0, dot), text.slice(dot + 1)];
}
