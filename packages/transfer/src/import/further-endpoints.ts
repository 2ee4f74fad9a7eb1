/**
 * Finds wildcards with exceptions that reach endpoints which the source lacks. A policy that grants `auth/jwt/*` and denies
 * `auth/jwt/role/*` was not written with `auth/jwt/cel/role/NAME` in mind, which does the same.
 */
import type { BackendEntry, RouteEntry } from "@strongroom/catalogue";
import type { Operation } from "@strongroom/logical";
import {
  type CompiledAcl,
  commonPath,
  DEFAULT_POLICY,
  type MergedRule,
  NEEDED,
  type PathPattern,
  parsePattern,
} from "@strongroom/policy";
import type { PacedApi } from "../paced-api.ts";
import type { Body } from "./kind.ts";

export interface Mounted {
  /** The path of the mount. It begins with the namespace, and ends with a slash. */
  readonly path: string;
  readonly backend: BackendEntry;
}

export interface Bypass {
  readonly wildcard: MergedRule;
  readonly exception: MergedRule;
  /** The mount and the pattern of the route. */
  readonly endpoint: string;
}

interface Endpoint {
  readonly route: RouteEntry;
  readonly operation: Operation;
  readonly pattern: PathPattern;
}

/** Operations of these classes have nothing in common unless their routes say so. */
const UNRELATED = ["none", "session"];

export class FurtherEndpoints {
  readonly #source: PacedApi;
  readonly #mounts: readonly Mounted[];
  readonly #served = new Map<BackendEntry, Promise<ReadonlySet<string>>>();

  constructor(source: PacedApi, mounts: readonly Mounted[]) {
    this.#source = source;
    this.#mounts = mounts;
  }

  /** Returns the first bypass of each wildcard in each mount. */
  async bypassesOf(acl: CompiledAcl): Promise<readonly Bypass[]> {
    const bypasses: Bypass[] = [];
    for (const wildcard of acl.rules.filter(({ pattern, denies }) => pattern.kind !== "exact" && !denies)) {
      const others = acl.rules.filter((rule) => mayExcept(rule, wildcard));
      for (const mount of this.#mounts) {
        const whole = parsePattern(`${mount.path}*`);
        const inside = others.filter(({ pattern }) => commonPath(pattern, whole) !== undefined);
        const bypass = inside.length === 0 ? undefined : await this.#bypass(acl, mount, wildcard, inside);
        if (bypass !== undefined) bypasses.push(bypass);
      }
    }
    return bypasses;
  }

  async #bypass(
    acl: CompiledAcl,
    mount: Mounted,
    wildcard: MergedRule,
    exceptions: readonly MergedRule[],
  ): Promise<Bypass | undefined> {
    const endpoints = endpointsOf(mount).filter(({ operation }) => wildcard.grants(NEEDED[operation]));
    const winsAt = (rule: MergedRule, { pattern, operation }: Endpoint): boolean => {
      const path = commonPath(rule.pattern, pattern);
      return path !== undefined && wildcard.matches(path) && acl.deciding({ path, operation }).includes(rule);
    };
    const served = await this.#servedAt(mount);
    const isFurther = ({ route }: Endpoint): boolean => !served.has(shapeOf(route.pattern));
    const further = endpoints.filter((one) => isFurther(one) && !one.route.asksPolicies && winsAt(wildcard, one));
    for (const exception of exceptions) {
      const excepted = endpoints.filter(
        (one) => (!exception.grants(NEEDED[one.operation]) || hasCondition(exception)) && winsAt(exception, one),
      );
      const found = further.find((one) => excepted.some((other) => doesTheSame(one, other)));
      if (found !== undefined) return { wildcard, exception, endpoint: mount.path + found.route.pattern };
    }
    return undefined;
  }

  /** Returns the shapes of the source's routes for this type of mount. A source that does not show them has none. */
  #servedAt({ path, backend }: Mounted): Promise<ReadonlySet<string>> {
    return this.#served.getOrInsertComputed(backend, () =>
      this.#source.send({ method: "GET", path, query: { help: "1" } }).then(({ json }) => {
        const paths = Object.keys((json?.["openapi"] as Body | undefined)?.["paths"] ?? {});
        return new Set(paths.map((one) => shapeOf(one.replace(/^\/|\/$/g, ""))));
      }),
    );
  }
}

/** The grants of the policy `default` override wider rules by accident, so they count as no exceptions. */
function mayExcept(rule: MergedRule, wildcard: MergedRule): boolean {
  const isMeant = rule.denies || rule.sources.some(({ policy }) => policy !== DEFAULT_POLICY);
  const takesAway = (wildcard.mask & ~rule.mask) !== 0 || hasCondition(rule);
  return rule !== wildcard && isMeant && takesAway && commonPath(rule.pattern, wildcard.pattern) !== undefined;
}

function hasCondition(rule: MergedRule): boolean {
  const limitsWrapping = rule.minWrappingTtlSeconds + rule.maxWrappingTtlSeconds > 0;
  return rule.restrictsParameters || rule.gates !== undefined || limitsWrapping;
}

function endpointsOf({ path, backend }: Mounted): readonly Endpoint[] {
  return backend.routes.flatMap((route) => {
    const pattern = parsePattern(path + route.pattern.replace(/\*\w+$/, "*").replace(/[:*]\w+/g, "+"));
    return route.operations.map((operation) => ({ route, operation, pattern }));
  });
}

function doesTheSame(further: Endpoint, excepted: Endpoint): boolean {
  const [one, other] = [further, excepted].map(({ route, operation }) => route.effects?.[operation]);
  const isDeclared = [one?.sameAs, one?.partOf, one?.also].includes(excepted.route.pattern);
  const isOfOneClass = one !== undefined && one.class === other?.class && !UNRELATED.includes(one.class);
  return isOfOneClass || (isDeclared && further.operation === excepted.operation);
}

/** Removes the names of the captures from a route's pattern, or from a path of OpenAPI. */
function shapeOf(pattern: string): string {
  return pattern.replace(/[:*]\w+|\{\w+\}/g, "+");
}
