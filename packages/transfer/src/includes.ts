import { canonicalJson } from "@strongroom/runtime";

/** True if `found` has all members of `wanted`. Servers write values that are not set in different ways. */
export function includes(found: unknown, wanted: unknown): boolean {
  if (isUnset(wanted)) return isUnset(found);
  if (typeof wanted !== "object" || wanted === null || Array.isArray(wanted)) {
    return canonicalJson(found) === canonicalJson(wanted);
  }
  const members = (typeof found === "object" && found !== null ? found : {}) as Readonly<Record<string, unknown>>;
  return Object.entries(wanted).every(([name, value]) => includes(members[name], value));
}

function isUnset(value: unknown): boolean {
  return !value || (typeof value === "object" && Object.keys(value).length === 0);
}
