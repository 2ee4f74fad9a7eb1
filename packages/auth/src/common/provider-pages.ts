/** Listings of a provider that have several pages. */
import { type Json, objectsOf, type ProviderAnswer } from "@strongroom/cloud/providers";
import { LogicalError } from "@strongroom/logical";

const MAX_PAGES = 100;

interface Page<T> {
  readonly items: readonly T[];
  /** The query of the next page, with its question mark; "" after the last. */
  readonly next: string;
}

/** Returns the items of all pages. Only the query changes, so no answer can lead a credential to another address. */
export async function allPages<T>(first: string, page: (query: string) => Promise<Page<T>>): Promise<readonly T[]> {
  const pages: (readonly T[])[] = [];
  for (let query = first; pages.length < MAX_PAGES; ) {
    const { items, next } = await page(query);
    pages.push(items);
    if (next === "") return pages.flat();
    query = next;
  }
  throw new LogicalError("external_error", `the provider's listing has more than ${MAX_PAGES} pages`);
}

/** Reads a page whose body is an array or empty, and whose `Link` header names the next one (RFC 8288). */
export function linkedPage<T>({ headers, body, json }: ProviderAnswer, keep: (item: Json) => T): Page<T> {
  if (body.length > 0 && !Array.isArray(json))
    throw new LogicalError("external_error", "the provider's listing is not a JSON array");
  const links = String(headers["link"] ?? "").split("<");
  const [address = ""] = links.find((link) => link.includes('rel="next"'))?.split(">") ?? [];
  return { items: objectsOf(json).map(keep), next: queryOf(address) };
}

export function queryOf(address: string): string {
  return URL.parse(address)?.search ?? "";
}
