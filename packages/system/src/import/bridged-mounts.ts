/** Finds the mounts that can have a bridge, in a namespace and below it. */
import { isBehindSeal, lockedBy, type Namespace } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { EngineWork, withDeadline } from "@strongroom/core/mounts";
import { requestCommands } from "@strongroom/core/pipeline";
import { type EngineTransactions, type MountInfo, refused } from "@strongroom/logical";
import { BRIDGE, type BridgeHooks, syncBridge } from "@strongroom/logical/bridge";
import { StrongroomError } from "@strongroom/runtime";

export type Services = Pick<
  CoreServices,
  "dependencies" | "identities" | "mounts" | "namespaceKeys" | "namespaces" | "passwordPolicies"
>;
export type Context = Pick<SystemContext, "namespace" | "pacer" | "request">;

export interface BridgedMount {
  /** Relative to the namespace of the search, with a slash at the end. */
  readonly path: string;
  /** Its earlier paths in the same form, newest first. */
  readonly formerPaths: readonly string[];
  readonly namespace: Namespace;
  readonly info: MountInfo;
  readonly hooks: BridgeHooks;
}

interface Search {
  /** The namespaces that were examined. */
  readonly namespaces: readonly Namespace[];
  /** The paths of the others. */
  readonly sealed: readonly string[];
  readonly mounts: readonly BridgedMount[];
}

const SYNCS_AT_ONCE = 8;

/** `below` names a namespace within the request's. Throws `LogicalError` if there is none. */
export function searchMounts(services: Services, context: Context, below = ""): Promise<Search> {
  const { namespaces, mounts, dependencies } = services;
  return requestCommands(dependencies.store, context.namespace, { ...context.request, pacer: context.pacer }).read(
    (tx) => {
      const tree = namespaces.tree(tx, "read");
      const within = below === "" ? context.namespace : tree.at(context.namespace.path + below);
      if (within === undefined) throw refused(`there is no namespace ${below}`);
      const all = [within, ...tree.descendants(within)].filter(({ closing }) => !closing);
      const prefixOf = ({ path }: Namespace): string => path.slice(within.path.length);
      const open = all.filter((namespace) => !isBehindSeal(namespace));
      const found = open.flatMap((namespace) =>
        mounts
          .all(tx, "read")
          .of(namespace.id)
          .byPath.values()
          .flatMap(({ info, entry, backend: { bridge: hooks } }) => {
            if (hooks === undefined) return [];
            const formerPaths = entry.formerPaths.map((path) => prefixOf(namespace) + path);
            return [{ path: prefixOf(namespace) + info.path, formerPaths, namespace, info, hooks }];
          }),
      );
      const sorted = found.toSorted((a, b) => (a.path < b.path ? -1 : 1));
      return { namespaces: open, sealed: all.filter(isBehindSeal).map(prefixOf), mounts: sorted };
    },
  );
}

/** Returns the transactions of a mount, within the deadline of the request. */
export function workOf(
  { dependencies, mounts, passwordPolicies }: Services,
  { request, pacer }: Context,
  { namespace, info }: BridgedMount,
  signal: AbortSignal = request.signal ?? new AbortController().signal,
): EngineTransactions {
  const commands = requestCommands(dependencies.store, namespace, { deadlineMs: request.deadlineMs, signal, pacer });
  return new EngineWork({ ...dependencies, mounts, passwordPolicies, mount: info, signal, pacer, commands });
}

/** Compares the mounts that have an open bridge. Returns their problems by path. */
export async function syncMounts(
  services: Services,
  context: Context,
  mounts: readonly BridgedMount[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const results = new Map<string, readonly string[]>();
  for (let at = 0; at < mounts.length; at += SYNCS_AT_ONCE) {
    const some = mounts.slice(at, at + SYNCS_AT_ONCE);
    const problems = await Promise.all(some.map((mount) => syncMount(services, context, mount)));
    for (const [index, { path }] of some.entries()) if (problems[index]) results.set(path, problems[index]);
  }
  return results;
}

/** Returns a path or a namespace with one slash at its end and none at its start. The root is empty. */
export function withSlash(path: string): string {
  const segments = path.split("/").filter((segment) => segment !== "");
  return segments.length === 0 ? "" : `${segments.join("/")}/`;
}

async function syncMount(
  services: Services,
  context: Context,
  mount: BridgedMount,
): Promise<readonly string[] | undefined> {
  const { clock, timers } = services.dependencies;
  const { deadlineMs, signal } = context.request;
  try {
    if (lockedBy(mount.namespace) !== undefined) {
      const bridge = await workOf(services, context, mount).read((storage) => BRIDGE.read(storage));
      return bridge?.token ? ["the namespace is locked, so the mount was not compared"] : undefined;
    }
    return await withDeadline({ clock, timers, deadlineMs, signal }, (limited) =>
      syncBridge(workOf(services, context, mount, limited), mount.hooks),
    );
  } catch (error) {
    if (error instanceof StrongroomError) return [`the comparison did not finish: ${error.message}`];
    throw error;
  }
}
