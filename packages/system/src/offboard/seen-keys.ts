/** Finds the requests that have revealed keys, such as exports. A key may still be trusted after its engine is gone. */
import { isOpen, type Namespace } from "@strongroom/core/common";
import { targetOf } from "@strongroom/core/endpoint";
import { type Backend, effectOf, LogicalError, type Operation } from "@strongroom/logical";
import type { ClientRead } from "../clients/client-reads.ts";
import type { Review } from "../policies/review.ts";
import { pathsToday, type SetUpWish } from "./set-up-access.ts";

type Recorded = Pick<ClientRead, "path" | "mount"> & { readonly operation?: string };

/** Returns their recorded paths. A request without an operation is a read. */
export async function keysSeen(
  { services, tx, pacer }: Review,
  within: Namespace,
  requests: readonly Recorded[],
  { systems }: SetUpWish,
): Promise<string[]> {
  const types = new Set(requests.map(({ mount }) => mount?.type));
  const used = services.dependencies.backends.filter(({ category, type }) => category === "secret" && types.has(type));
  const engines = new Map(used.map((each) => [each.type, each.create({ type: each.type, options: new Map() })]));
  const found = new Set<string>();
  for (const request of requests) {
    await pacer.step();
    const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, request.path);
    const table = isOpen(namespace) ? services.mounts.all(tx, "read").of(namespace.id) : undefined;
    const today = table ? [...pathsToday(table, path)].map((each) => targetOf(systems, table, each)?.match) : [];
    const operation = (request.operation ?? "read") as Operation;
    for (const match of [recordedRoute(engines, request), ...today])
      if (match && effectOf(match.route, operation).revealsKey?.(match.captures, operation)) found.add(request.path);
  }
  return [...found];
}

function recordedRoute(engines: ReadonlyMap<string, Backend>, { path, mount }: Recorded) {
  try {
    return mount && engines.get(mount.type)?.route(path.slice(mount.end));
  } catch (error) {
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}
