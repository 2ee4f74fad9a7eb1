/**
 * The target of a request's path: an endpoint of the server's own, or a path of a mounted backend. A path is resolved here
 * once. Policies, quotas, leases and the handler use the result, never the path as the client spelled it.
 */
import {
  type Backend,
  LogicalError,
  type LogicalStorage,
  type MountInfo,
  type NamedMatch,
  type Operation,
  type PathDefinition,
  respelled,
  spellingBelow,
} from "@strongroom/logical";
import type { AclQuery } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import type { MountedPlugin } from "../mounts/mount-entry.ts";
import type { Mount, MountTable } from "../mounts/mount-table.ts";
import { findMount } from "../mounts/mounts.ts";
import { type ResolvedPath, resolvePath, routeBelow } from "../mounts/resolved-path.ts";
import { isOpen, type SystemBackend, type SystemPath } from "./system-path.ts";

interface Routed extends ResolvedPath {
  readonly mount: MountInfo;
  readonly backend: Backend;
  /** The path below the mount, as the handler gets it. */
  readonly below: string;
  /** Undefined if the backend has no such path. */
  readonly match: NamedMatch<PathDefinition> | undefined;
}

export interface SystemTarget extends Routed {
  readonly kind: "system";
  readonly system: SystemBackend;
  readonly declared: SystemPath | undefined;
}

export interface EngineTarget extends Routed {
  readonly kind: "engine";
  readonly engine: Mount;
}

type PluginTarget = EngineTarget & { readonly engine: { readonly entry: { readonly plugin: MountedPlugin } } };

export type Target = SystemTarget | EngineTarget;

/** Finds the built-in endpoint of a path, if it has one. Throws `LogicalError` invalid_path for a malformed path. */
export function systemTarget(systems: readonly SystemBackend[], path: string): SystemTarget | undefined {
  for (const system of systems) {
    // Help can be requested for the mount itself, too: `sys`.
    if (!`${path}/`.startsWith(system.mount.path)) continue;
    const { mount, backend } = system;
    const { match, below, path: resolved, spelling } = routeBelow(mount.path, backend, path);
    const declared = match === undefined ? undefined : system.declaration(match.route);
    return { kind: "system", system, mount, backend, below, match, path: resolved, spelling, declared };
  }
  return undefined;
}

/** Throws `LogicalError` invalid_path. */
export function engineTarget(engine: Mount, path: string): EngineTarget {
  const { info: mount, backend } = engine;
  const { match, below, path: resolved, spelling } = routeBelow(engine.entry.path, backend, path);
  return { kind: "engine", mount, backend, below, match, path: resolved, spelling, engine };
}

/** Returns the target of another path below the same mount. Throws `LogicalError` invalid_path. */
export function targetBeside(target: Target, below: string): Target | undefined {
  const path = target.mount.path + below;
  return target.kind === "engine" ? engineTarget(target.engine, path) : systemTarget([target.system], path);
}

/** Works like `systemTarget`, in a namespace with a seal of its own. */
export function sealableSystemTarget(systems: readonly SystemBackend[], path: string): SystemTarget | undefined {
  const target = systemTarget(systems, path);
  const own = target?.system.withOwnSeal && systemTarget([target.system.withOwnSeal], path);
  return own?.declared === undefined ? target : own;
}

/** The declaration of a path that was found. */
export function declaredOf(target: SystemTarget): SystemPath {
  return present(target.declared, "a path that is served was declared");
}

/** True if a plugin serves the target. */
export function isPlugin(target: Target | undefined): target is PluginTarget {
  return target?.kind === "engine" && target.engine.entry.plugin !== undefined;
}

/** True if the target can be reached without a token. */
export function isLogin(target: Target | undefined): boolean {
  if (target === undefined) return false;
  return target.kind === "system" ? target.declared?.access === "login" : target.match?.route.access === "login";
}

/** True if policies decide about the target; otherwise it needs only a valid token, or none. */
export function takesPolicy(target: Target | undefined, operation: Operation | "help"): boolean {
  if (target?.kind !== "system") return !isLogin(target);
  if (isOpen(target.declared, operation)) return false;
  return target.declared === undefined || target.declared.access === "policy" || target.declared.access === "sudo";
}

/**
 * The path that policies are checked for, if `path` leads to `target`. `storageOf` gives the rows of a mount, for engines
 * whose settings decide whether case matters.
 */
export function aclPathOf(
  target: Target | undefined,
  path: string,
  storageOf: (mount: Mount) => LogicalStorage,
): Pick<AclQuery, "path" | "canonicalPath" | "spelling" | "possibleSpelling" | "sudo" | "route" | "captures"> {
  if (target?.match === undefined) return { path };
  const { route, captures } = target.match;
  const sudo =
    route.sudo === true || route.move !== undefined || (target.kind === "system" && target.declared?.access === "sudo");
  if (target.kind === "engine" && target.engine.entry.plugin !== undefined) {
    // Many plugins ignore the case of names, and none says so.
    return {
      path,
      sudo,
      route,
      captures,
      possibleSpelling: { prefix: target.engine.entry.path, respell: inLowerCase },
    };
  }
  if (target.spelling === undefined) return { path, sudo, route, captures };
  const isLiteral = target.kind === "engine" && route.isCaseSensitive?.(storageOf(target.engine)) === true;
  return { path, sudo, route, captures, canonicalPath: target.path, spelling: isLiteral ? undefined : target.spelling };
}

function inLowerCase(text: string): string {
  return text.toLowerCase();
}

/**
 * Completes the resolution of a path with the mounts of its namespace. `system` is the result of `systemTarget`. Throws
 * `LogicalError` invalid_path.
 */
export function resolveTarget(
  system: SystemTarget | undefined,
  path: string,
  mounts: () => MountTable,
): Target | undefined {
  if (system === undefined) {
    const mount = findMount(mounts(), path);
    return mount === undefined ? undefined : engineTarget(mount, path);
  }
  const capture = system.declared?.mountedPath;
  const inner = capture === undefined ? undefined : system.match?.captures.get(capture);
  if (inner === undefined) return system;
  const head = system.path.slice(0, system.path.length - inner.length);
  const table = mounts();
  // The id of a lease has one more segment than the path that issued it.
  const spelling =
    resolvePath(table, inner).spelling ?? resolvePath(table, inner.slice(0, inner.lastIndexOf("/") + 1)).spelling;
  if (spelling === undefined) return system;
  return { ...system, path: head + respelled(spelling, inner), spelling: spellingBelow(head, spelling) };
}

/** The target of a request with this path; undefined if it would be refused before the policy check. */
export function targetOf(systems: readonly SystemBackend[], mounts: MountTable, path: string): Target | undefined {
  try {
    return resolveTarget(systemTarget(systems, path), path, () => mounts);
  } catch (error) {
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}
