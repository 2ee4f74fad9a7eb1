import type { BackendEntry, Catalogue, FieldEntry, RouteEntry } from "./entries.ts";

interface Mount extends Pick<BackendEntry, "category" | "type"> {
  readonly options?: Readonly<Record<string, unknown>> | null | undefined;
}

/** Returns the entry for a mount, or undefined if Strongroom lacks its type. The type may be an alias. */
export function backendOf(catalogue: Catalogue, { category, type, options }: Mount): BackendEntry | undefined {
  const ofCategory = catalogue.filter((entry) => entry.category === category);
  const aliased = ofCategory.find(({ aliases }) => aliases?.includes(type));
  // An alias such as `kv-v2` stands for options too. One such as `generic` leaves them to the mount.
  if (aliased?.options !== undefined) return aliased;
  const ofType = ofCategory.filter((entry) => entry.type === (aliased?.type ?? type));
  const fits = (entry: BackendEntry): boolean =>
    Object.entries(entry.options ?? {}).every(([name, value]) => options?.[name] === value);
  return ofType.findLast(fits);
}

/** Returns the route that serves a path below its mount. As in the server, a literal wins over a name, and that over a rest. */
export function routeOf({ routes }: BackendEntry, path: string): RouteEntry | undefined {
  const segments = path.split("/");
  const matching = routes.filter(({ pattern }) => matches(pattern.split("/"), segments));
  return matching.toSorted((a, b) => (rankOf(a) > rankOf(b) ? -1 : 1))[0];
}

/** True if a value of a lacking field, as a read returns it, is empty or Vault's default. A refused field accepts these. */
export function isVaultDefault(field: FieldEntry, value: unknown): boolean {
  if (typeof value === "object" && value !== null) return Object.keys(value).length === 0;
  return !value || value === field.default;
}

function matches(steps: readonly string[], segments: readonly string[]): boolean {
  const restAt = steps.findIndex((step) => step.startsWith("*"));
  const head = restAt < 0 ? steps : steps.slice(0, restAt);
  if (!head.every((step, i) => (step.startsWith(":") ? Boolean(segments[i]) : step === segments[i]))) return false;
  if (restAt < 0) return segments.length === steps.length;
  const ending = steps.slice(restAt + 1).join("/");
  return ending === "" || segments.slice(restAt).join("/").endsWith(`/${ending}`);
}

/** A digit for each step. The end of a pattern ranks between a rest and a literal. */
function rankOf({ pattern }: RouteEntry): string {
  const digits = pattern.split("/").map((step) => (step.startsWith("*") ? 0 : step.startsWith(":") ? 2 : 3));
  return `${digits.join("")}1`;
}
