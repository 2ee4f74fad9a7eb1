/** The everyday uses of a mount, as its routes declare them. Their forms are generated like all others. */
import { type BackendEntry, backendOf, type Catalogue, TASKS } from "@strongroom/catalogue";
import type { Mount } from "../../api/node.ts";

export interface Task {
  readonly title: string;
  /** The endpoint below the mount. */
  readonly pattern: string;
  readonly operation: "read" | "update";
  /** The path below the mount that lists the values of the endpoint's parameter, if it has one. */
  readonly names?: string;
}

/** Undefined for a type that this release of the console does not know. */
export function backendIn(catalogue: Catalogue, { path, type, options }: Mount): BackendEntry | undefined {
  if (path === "auth/token/") return backendOf(catalogue, { category: "system", type: path });
  return backendOf(catalogue, { category: path.startsWith("auth/") ? "auth" : "secret", type, options });
}

/** The start page needs these, and has no room for the whole catalogue. */
export function tasksOf(mount: Mount): readonly Task[] {
  return (backendIn(TASKS, mount)?.routes ?? []).flatMap(({ pattern, operations, task }): Task | [] => {
    if (task === undefined) return [];
    const operation = operations.includes("read") ? "read" : "update";
    return { ...task, pattern: pattern.replace(/[:*](\w+)/g, "{$1}"), operation };
  });
}
