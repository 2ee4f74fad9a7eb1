/** The time that the server may spend on a request at another system. */
import { SLOW_ROUTES } from "../gen/declared.ts";

/**
 * Returns 0 for a route that calls no other system. A mount can have any path, so the end of `path` decides. A secret whose
 * name only looks like such a route is thus awaited longer, but only from a node that is healthy.
 */
export function routeTimeMs(path: string, { isWrite }: { readonly isWrite: boolean }): number {
  const rooted = `/${path}`;
  return SLOW_ROUTES.find((route) => route.isWrite === isWrite && route.pattern.test(rooted))?.ms ?? 0;
}
