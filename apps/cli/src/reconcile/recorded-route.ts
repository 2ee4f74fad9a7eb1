/** Finds the route that has served a recorded request, with what that route declares in the catalogue. */
import { type BackendEntry, CATALOGUE, routeOf } from "@strongroom/catalogue";
import type { Operation, StaticEffect } from "@strongroom/logical";
import { placeOf, type RequestRecord } from "./recorded-request.ts";

export interface RecordedRoute {
  /** The backend's type and the route's pattern, such as `sys/:leases/revoke` or `pki:revoke`. */
  readonly id: string;
  /** The `id` of the route that this one is another spelling of, or its own. */
  readonly canonicalId: string;
  readonly effect: StaticEffect;
  /** The values that the path gives to the names in the pattern. */
  readonly captures: Readonly<Record<string, string>>;
}

/** Returns undefined for a route that this release does not know, and for a record that a device has shortened. */
export function recordedRouteOf(record: RequestRecord): RecordedRoute | undefined {
  if (record.shortened) return undefined;
  const { path, type, inMount } = placeOf(record);
  const operation = record.request?.operation === "recover" ? "update" : (record.request?.operation as Operation);
  const system = CATALOGUE.find((backend) => backend.category === "system" && path.startsWith(backend.type));
  if (system !== undefined) return routeIn(system, path.slice(system.type.length), operation);
  const category = path.startsWith("auth/") ? "auth" : "secret";
  const routes = CATALOGUE.filter(
    (backend) => backend.category === category && (backend.type === type || backend.aliases?.includes(type)),
  ).flatMap((backend) => routeIn(backend, inMount, operation) ?? []);
  // A record does not show the options of its mount, such as the version of KV. A variant in which the request writes counts.
  return routes.findLast(({ effect }) => effect.class !== "none") ?? routes[0];
}

function routeIn(backend: BackendEntry, path: string, operation: Operation): RecordedRoute | undefined {
  const route = routeOf(backend, path);
  if (!route?.operations.includes(operation)) return undefined;
  const effect = route.effects?.[operation] ?? { class: "none" };
  const segments = path.split("/");
  const captures: Record<string, string> = {};
  for (const [at, step] of route.pattern.split("/").entries()) {
    if (step.startsWith(":")) captures[step.slice(1)] = segments[at] ?? "";
    if (step.startsWith("*")) captures[step.slice(1)] = segments.slice(at).join("/");
  }
  const idOf = (pattern: string): string => `${backend.type}:${pattern}`;
  return { id: idOf(route.pattern), canonicalId: idOf(effect.sameAs ?? route.pattern), effect, captures };
}
