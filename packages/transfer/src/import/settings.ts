/** Compares settings that two servers spell in different ways, and writes them as commands. */

import { canonicalJson } from "@strongroom/json/exact";
import { parseDuration, shellQuoted } from "@strongroom/runtime";
import type { Body } from "./kind.ts";

const DURATION = /^(?:\d{1,12}h)?(?:\d{1,12}m)?(?:\d{1,12}s)?$/;
const EMPTY: Body = { string: "", number: 0, boolean: false };

/** Older names of a role's or user's settings, with the current ones. A server shows one only if it was written last. */
const OLDER_NAMES: ReadonlyMap<string, string> = new Map([
  ...["policies", "ttl", "max_ttl", "explicit_max_ttl", "period", "num_uses", "bound_cidrs"].map(
    (name) => [name, `token_${name}`] as const,
  ),
  ["bound_cidr_list", "secret_id_bound_cidrs"],
]);

export function withoutOlderNames(body: Body): Body {
  return Object.fromEntries(Object.entries(body).filter(([name]) => !Object.hasOwn(body, OLDER_NAMES.get(name) ?? "")));
}

/** The fields of `wanted` that have another value in `found`. */
export function differences(found: Body, wanted: Body): readonly string[] {
  return Object.keys(wanted).filter((name) => {
    const [a, b] = [found, wanted].map((body) => canonicalJson(normal(body[name], name) ?? null));
    return a !== b;
  });
}

/** The names of the members that have a value, but for the `known` ones. */
export function otherSettings(data: Body, known: readonly string[]): readonly string[] {
  return Object.keys(data).filter((name) => !known.includes(name) && isSet(data[name]));
}

/** Returns the empty value of each member's type. A write that omits a field would keep its value. */
export function emptied(body: Body): Body {
  const empty = (value: unknown): unknown => (Array.isArray(value) ? [] : (EMPTY[typeof value] ?? {}));
  return Object.fromEntries(Object.entries(body).map(([name, value]) => [name, empty(value)]));
}

export function isSet(value: unknown): boolean {
  return normal(value, "") !== undefined;
}

/** Undefined for an empty value. Durations become seconds, and lists other than chains and statements are sorted. */
export function normal(value: unknown, name: string): unknown {
  if (!value) return undefined;
  if (typeof value === "string") return DURATION.test(value) ? parseDuration(value) || undefined : value.trim();
  if (typeof value !== "object") return value;
  if (Array.isArray(value)) {
    const items = value.filter((item) => item !== "").map((item) => canonicalJson(item).replace(/(?:\\n)?"$/, '"'));
    return items.length === 0 ? undefined : /(?:statements|chain)$/.test(name) ? items : [...new Set(items)].sort();
  }
  // The members of a map count even if they are empty, as the extensions of SSH certificates are.
  return Object.keys(value).length === 0 ? undefined : value;
}

/** A command line, with the words quoted that a shell would change. */
export function command(...words: readonly string[]): string {
  return ["strongroom", ...words.map((word) => (/^[\w@=/.,:-]+$/.test(word) ? word : shellQuoted(word)))].join(" ");
}

/** The command that writes `body`, and the secrets from files. */
export function writeCommand(path: string, body: Body, secrets: readonly string[] = []): string {
  const files = secrets.map((name) => `${name}=@FILE`);
  if (Object.keys(body).length === 0) return command("write", path, ...files);
  return `printf %s ${shellQuoted(JSON.stringify(body))} | ${command("write", path, "-", ...files)}`;
}
