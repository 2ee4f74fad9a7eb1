/** Finds the requests that have revealed keys, such as exports. A key may still be trusted after its engine is gone. */
import { isOpen } from "@strongroom/core/common";
import { targetOf } from "@strongroom/core/endpoint";
import { type Backend, effectOf, LogicalError, type Operation } from "@strongroom/logical";
import type { ClientRead } from "../access/client-reads.ts";
import type { Review } from "../access/review.ts";
import type { Offboarding } from "./offboarding.ts";
import { pathsToday } from "./set-up-access.ts";

type Recorded = Pick<ClientRead, "path" | "mount"> & { readonly operation?: string };

/** Returns their recorded paths. A request without an operation is a read. */
export async function keysSeen(
  { services, tx, pacer }: Review,
  { within, systems }: Offboarding,
  requests: readonly Recorded[],
): Promise<string[]> {
  const factories = services.dependencies.backends.filter(({ category }) => category === "secret");
  const engines = factories.map((each) => each.create({ type: each.type, options: new Map() }));
  const found = new Set<string>();
  for (const request of requests) {
    await pacer.step();
    const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, request.path);
    const table = isOpen(namespace) ? services.mounts.all(tx, "read").of(namespace.id) : undefined;
    const today = table ? [...pathsToday(table, path)].flatMap((each) => targetOf(systems, table, each) ?? []) : [];
    const matches = today.map(({ match }) => match);
    // A recorded mount that is gone proves nothing: before cluster version 11, a node that was behind recorded the former one, or none.
    if (!today.some(({ mount }) => mount.accessor === (request.mount ?? mount.accessor)))
      for (const { index } of path.matchAll(/\//g))
        matches.push(...engines.map((each) => routeAt(each, path, index + 1)));
    const operation = (request.operation ?? "read") as Operation;
    for (const match of matches)
      if (match && effectOf(match.route, operation).revealsKey?.(match.captures, operation)) found.add(request.path);
  }
  return [...found];
}

function routeAt(engine: Backend, path: string, start: number) {
  try {
    return engine.route(path.slice(start));
  } catch (error) {
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}
