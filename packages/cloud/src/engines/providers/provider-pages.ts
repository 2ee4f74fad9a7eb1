/** Listings of a provider that have several pages. */
import { LogicalError } from "@strongroom/logical";
import { type Json, objectsOf } from "./json-members.ts";
import type { ProviderAnswer } from "./provider-api.ts";

const MAX_PAGES = 100;

interface Page<T> {
  readonly items: readonly T[];
  /** The position of the next page, such as its query; "" after the last. */
  readonly next: string;
}

/** Returns the items of all pages. Throws `LogicalError` for a listing without an end. */
export async function allPages<T>(first: string, page: (position: string) => Promise<Page<T>>): Promise<readonly T[]> {
  const pages: (readonly T[])[] = [];
  for (let position = first; pages.length < MAX_PAGES; ) {
    const { items, next } = await page(position);
    pages.push(items);
    if (next === "") return pages.flat();
    position = next;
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

/** A caller that follows only the query of a link cannot be led to send its credential to another address. */
export function queryOf(address: string): string {
  return URL.parse(address)?.search ?? "";
}
