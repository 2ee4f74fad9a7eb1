import type { BackendEntry, Catalogue } from "./entries.ts";

interface Mount extends Pick<BackendEntry, "category" | "type"> {
  readonly options?: Readonly<Record<string, unknown>> | null | undefined;
}

/** Returns the entry for a mount, or undefined if Strongroom lacks its type. The type may be an alias. */
export function backendOf(catalogue: Catalogue, { category, type, options }: Mount): BackendEntry | undefined {
  const ofCategory = catalogue.filter((entry) => entry.category === category);
  const ofType = ofCategory.filter((entry) => entry.type === type);
  const fits = (entry: BackendEntry): boolean =>
    Object.entries(entry.options ?? {}).every(([name, value]) => options?.[name] === value);
  return ofType.findLast(fits) ?? ofCategory.find(({ aliases }) => aliases?.includes(type));
}
