/** Finds the requests within some patterns whose effect other paths have too. */
import { inNamespace, type Namespace, namespaceOf } from "@strongroom/core/common";
import type { CoreServices, SystemBackend, TouchedPath } from "@strongroom/core/endpoint";
import {
  type Backend,
  effectOf,
  type Operation,
  type Pacer,
  type PathDefinition,
  pathOfName,
  relatedRoutes,
} from "@strongroom/logical";
import { type AclQuery, commonPath, type PathPattern, parsePattern } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { locatePath } from "./policy-body.ts";

export interface EffectSearch {
  readonly services: Pick<CoreServices, "mounts" | "namespaces">;
  readonly systems: readonly SystemBackend[];
  readonly tx: Transaction;
  readonly pacer: Pacer;
  /** The namespace in which the patterns begin, by default the transaction's. */
  readonly home?: Namespace;
}

/** In its paths, `+` and `*` stand for all names. */
export interface SharedRequest extends AclQuery {
  readonly operation: Operation;
  readonly effect: readonly TouchedPath[];
}

/** The steps that it takes to route a request and to find the paths of its effect. */
const STEPS_OF_A_REQUEST = 2000;

/** Yields a request for each pattern of `within` and each such operation, in the mounts that a pattern of `near` reaches. */
export async function* sharedRequests(
  search: EffectSearch,
  { near, within }: Readonly<Record<"near" | "within", readonly PathPattern[]>>,
): AsyncGenerator<SharedRequest> {
  const { services, systems, tx, pacer, home = namespaceOf(tx) } = search;
  for await (const [mountPath, backend] of mountsNear(search, near)) {
    const all = parsePattern(`${mountPath}*`);
    const inMount = within.filter((pattern) => commonPath(pattern, all) !== undefined);
    await pacer.step(within.length);
    for (const route of inMount.length === 0 ? [] : backend.paths) {
      const operations = sharingOperations(backend, route);
      if (operations.length === 0) continue;
      const scope = parsePattern(mountPath + pathOfName(route.pattern, {}));
      const paths = new Set(inMount.flatMap((pattern) => commonPath(pattern, scope) ?? []));
      await pacer.step(inMount.length);
      for (const path of paths) {
        await pacer.step(STEPS_OF_A_REQUEST);
        const { askedFrom, effectFrom } = inNamespace(tx, home, () => locatePath(services, systems, tx, path));
        for (const operation of operations)
          yield { ...askedFrom(home), operation, effect: effectFrom(home)(operation) };
      }
    }
  }
}

function sharingOperations({ paths }: Backend, route: PathDefinition): readonly Operation[] {
  return (Object.keys(route.operations) as Operation[]).filter((operation) => {
    const effect = effectOf(route, operation);
    return (
      effect.names !== undefined || effect.touches !== undefined || relatedRoutes(paths, route, operation).length > 1
    );
  });
}

/** Yields the mounts with their paths from the namespace of the search. */
async function* mountsNear(
  { services: { mounts, namespaces }, systems, tx, pacer, home = namespaceOf(tx) }: EffectSearch,
  patterns: readonly PathPattern[],
): AsyncGenerator<readonly [string, Backend]> {
  for (const namespace of [home, ...namespaces.tree(tx, "read").all.filter(({ id }) => id !== home.id)]) {
    if (!namespace.path.startsWith(home.path)) continue;
    const prefix = namespace.path.slice(home.path.length);
    const reaching = (path: string, some: readonly PathPattern[]): readonly PathPattern[] => {
      const below = parsePattern(`${prefix}${path}*`);
      return some.filter((pattern) => commonPath(pattern, below) !== undefined);
    };
    const here = reaching("", patterns);
    await pacer.step(patterns.length);
    if (here.length === 0) continue;
    for (const { mount, backend } of systems) {
      if (reaching(mount.path, here).length > 0) yield [prefix + mount.path, backend];
    }
    const table = mounts.all(tx, "read").of(namespace.id);
    for (const { path } of table.state.mounts) {
      const mount = reaching(path, here).length > 0 ? table.byPath.get(path) : undefined;
      if (mount !== undefined) yield [prefix + path, mount.backend];
      await pacer.step(here.length);
    }
  }
}
