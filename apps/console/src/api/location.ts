/** The address of the page. The namespace is its parameter `namespace`, so that a link leads to the same object. */
import { useSearch } from "wouter";
import { navigate, usePathname } from "wouter/use-browser-location";

export const BASE = "/ui";

/** Returns the namespace of the page without slashes around it; empty for the root. */
export function currentNamespace(): string {
  const given = new URLSearchParams(location.search).get("namespace") ?? "";
  return given.split("/").filter(Boolean).join("/");
}

export function useNamespace(): string {
  useSearch();
  return currentNamespace();
}

/** Returns a parameter of the page's query; empty if it is missing. */
export function useParameter(name: string): string {
  useSearch();
  return new URLSearchParams(location.search).get(name) ?? "";
}

/** Adds the current namespace to a link that names none. */
export function inNamespace(href: string): string {
  const url = new URL(href, location.href);
  if (!url.searchParams.has("namespace")) url.searchParams.set("namespace", currentNamespace());
  if (url.searchParams.get("namespace") === "") url.searchParams.delete("namespace");
  return url.pathname + url.search;
}

/** Opens a page of the console, such as `/secrets`. */
export function goTo(page: string, options: { readonly replace?: boolean } = {}): void {
  go(BASE + page, options);
}

/**
 * The router's source of the location. The router decodes a path once and in part, which would confuse a name with `%23`
 * and one with `#`. The extra escape undoes that, so routes get their parameters as they are in the URL.
 */
export function useEscapedLocation(): [string, typeof go] {
  return [usePathname().replaceAll("%", "%25"), go];
}

function go(href: string, options: { readonly replace?: boolean } = {}): void {
  navigate(inNamespace(href), options);
  if (options.replace !== true) scrollTo(0, 0);
}
