/** The time that the server may spend on a request at another system. */
import { SLOW_ROUTES } from "../gen/declared.ts";

export interface RouteTime {
  /** 0 for a route that calls no other system. */
  readonly ms: number;
  /** A second request would create a second credential there. */
  readonly creates: boolean;
}

export const QUICK_ROUTE: RouteTime = { ms: 0, creates: false };

/**
 * A mount can have any path, so the end of `path` decides. A secret whose name only looks like a slow route is thus awaited
 * like one.
 */
export function routeTimeOf(path: string, { isWrite }: { readonly isWrite: boolean }): RouteTime {
  const rooted = `/${path}`;
  return SLOW_ROUTES.find((route) => route.isWrite === isWrite && route.pattern.test(rooted)) ?? QUICK_ROUTE;
}
