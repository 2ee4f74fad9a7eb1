/** The target of a request's path: an endpoint of the server's own, or a path of a mounted backend. */
import {
  type Backend,
  LogicalError,
  type MountInfo,
  type Operation,
  type PathDefinition,
  type RouteMatch,
} from "@strongroom/logical";
import type { AclQuery } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { findMount, type Mount, type MountTable } from "../mounts/mounts.ts";
import { isOpen, type SystemBackend, type SystemPath } from "./system-path.ts";

interface Routed {
  readonly mount: MountInfo;
  readonly backend: Backend;
  /** The path below the mount. */
  readonly below: string;
  /** Undefined if the backend has no such path. */
  readonly match: RouteMatch<PathDefinition> | undefined;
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

export type Target = SystemTarget | EngineTarget;

/** Throws `LogicalError` invalid_path. */
export function systemTarget(systems: readonly SystemBackend[], path: string): SystemTarget | undefined {
  for (const system of systems) {
    // Help can be requested for the mount itself, too: `sys`.
    if (!`${path}/`.startsWith(system.mount.path)) continue;
    const below = path.slice(system.mount.path.length);
    const match = system.backend.route(below);
    const declared = match === undefined ? undefined : system.declaration(match.route);
    return { kind: "system", system, mount: system.mount, backend: system.backend, below, match, declared };
  }
  return undefined;
}

/** Throws `LogicalError` invalid_path. */
export function engineTarget(engine: Mount, path: string): EngineTarget {
  const below = path.slice(engine.entry.path.length);
  const { info, backend } = engine;
  return { kind: "engine", mount: info, backend, below, match: backend.route(below), engine };
}

/** Like `systemTarget`, in a namespace with a seal of its own. */
export function sealableSystemTarget(systems: readonly SystemBackend[], path: string): SystemTarget | undefined {
  const target = systemTarget(systems, path);
  const own = target?.system.withOwnSeal && systemTarget([target.system.withOwnSeal], path);
  return own?.declared === undefined ? target : own;
}

/** The declaration of a path that was found. */
export function declaredOf(target: SystemTarget): SystemPath {
  return present(target.declared, "a path that is served was declared");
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

/** The path that policies are checked for, if `path` leads to `target`. */
export function aclPathOf(target: Target | undefined, path: string): Pick<AclQuery, "path" | "canonicalPath" | "sudo"> {
  if (target?.match === undefined) return { path };
  const { sudo, caseless } = target.match.route;
  const rootProtected = sudo === true || (target.kind === "system" && target.declared?.access === "sudo");
  const asked = { path, sudo: rootProtected };
  return caseless === true ? { ...asked, canonicalPath: target.mount.path + target.below.toLowerCase() } : asked;
}

/** The target of a request with this path; undefined if it would be refused before the policy check. */
export function targetOf(systems: readonly SystemBackend[], mounts: MountTable, path: string): Target | undefined {
  try {
    const system = systemTarget(systems, path);
    const mount = system === undefined ? findMount(mounts, path) : undefined;
    return mount === undefined ? system : engineTarget(mount, path);
  } catch (error) {
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}
