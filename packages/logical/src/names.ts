/**
 * Names that have several spellings, such as `Ada` and `ada`. A path declares a normalizer for each such capture. Routing
 * applies it once, and policies, quotas, leases and the handler all use the result.
 */
import { LogicalError } from "@strongroom/runtime";
import { captureNames, type RouteMatch, Router } from "./router.ts";
import type { Normalizer } from "./spelling.ts";

export const lowerCase: Normalizer = (name) => name.toLowerCase();

/** Removes what directories ignore in a name besides case: invisible characters, variants and extra blanks. */
export function withoutIgnored(name: string): string {
  const visible = name.replace(/[\p{DI}\p{Cf}\u1806\ufffc]/gu, "");
  return visible.normalize("NFKC").replace(/\s+/g, " ").trim();
}

/** The part of a path's definition that describes its names. */
export interface NamedPath {
  readonly pattern: string;
  /** The normalizers of the captures that have several spellings, by the name of the capture. */
  readonly names?: Readonly<Record<string, Normalizer>>;
  /** Short for `lowerCase` as the normalizer of every capture. */
  readonly caseless?: true;
  /** The handler gets the names as the client wrote them, because it stores, checks or forwards their spelling. */
  readonly keepsSpelling?: true;
}

export interface NamedMatch<T> extends RouteMatch<T> {
  /** Present if the path declares normalizers. */
  readonly canonical?: {
    /** The path with its names in their canonical spelling. */
    readonly path: string;
    /** Normalizes the names in any path or pattern of this route. */
    readonly respell: Normalizer;
  };
}

/** A router whose matches have the canonical path, and canonical captures unless the path keeps their spelling. */
export class NamedRouter<T extends NamedPath> {
  readonly #router: Router<T>;
  readonly #respellers = new Map<T, Normalizer>();

  constructor(routes: readonly T[]) {
    this.#router = new Router(routes);
    for (const route of routes) {
      const hasNames = captureNames(route.pattern).some((name) => normalizerOf(route, name) !== undefined);
      if (hasNames) this.#respellers.set(route, respellerOf(route));
    }
  }

  /** Routes a path. Throws `LogicalError` invalid_path for a malformed one. */
  route(path: string): NamedMatch<T> | undefined {
    const match = this.#router.route(path);
    const respell = match && this.#respellers.get(match.route);
    if (match === undefined || respell === undefined) return match;
    const { route, captures } = match;
    if (isCanonical(match)) return { route, captures, canonical: { path, respell } };
    const canonical = { path: respell(path), respell };
    const again = this.#router.route(canonical.path);
    // Otherwise a policy for the other endpoint would grant this one.
    if (again?.route !== route) {
      throw new LogicalError("invalid_path", "a name in the path is another spelling of a reserved word");
    }
    return { route, captures: route.keepsSpelling === true ? captures : again.captures, canonical };
  }
}

/** Undefined for a capture that has only one spelling. */
export function normalizerOf({ names, caseless }: NamedPath, capture: string): Normalizer | undefined {
  return names?.[capture] ?? (caseless === true ? lowerCase : undefined);
}

function isCanonical({ route, captures }: RouteMatch<NamedPath>): boolean {
  for (const [capture, name] of captures) {
    if ((normalizerOf(route, capture)?.(name) ?? name) !== name) return false;
  }
  return true;
}

function respellerOf(route: NamedPath): Normalizer {
  const steps = route.pattern.split("/");
  return (text) => {
    const segments = text.split("/");
    for (const [i, step] of steps.entries()) {
      const segment = segments[i];
      if (segment === undefined) break;
      const isRest = step.startsWith("*");
      if (!isRest && !step.startsWith(":")) {
        if (segment !== step && segment !== "+") break;
        continue;
      }
      const name = isRest ? segments.splice(i).join("/") : segment;
      segments[i] = normalizerOf(route, step.slice(1))?.(name) ?? name;
    }
    return segments.join("/");
  };
}
