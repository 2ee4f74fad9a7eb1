/** Warnings for requests that delete the rows of mounts, and so the only record of their objects in other systems. */
import { enterNamespace, type Namespace } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { runTransaction } from "@strongroom/storage";

const NAMED_OBJECTS = 1000;

/** Returns a warning for each mount of the namespace that owns such objects; with `at`, only for the mount at that path. */
export async function leftBehindWarnings(
  { dependencies, mounts }: Pick<CoreServices, "dependencies" | "mounts">,
  { transaction, request }: Pick<SystemContext, "request" | "transaction">,
  namespace: Namespace,
  at?: string,
): Promise<string[]> {
  const warnings: string[] = [];
  const { state, byUuid } = mounts.all(transaction, "read").of(namespace.id);
  for (const entry of [...state.mounts, ...state.closing]) {
    // Looking a mount up builds its engine.
    const mount = entry.path === (at ?? entry.path) ? byUuid.get(entry.uuid) : undefined;
    if (mount?.backend.leftBehind === undefined) continue;
    const { backend } = mount;
    // The request's transaction writes, so it must not list.
    const { result: names = [] } = await runTransaction(
      dependencies.store,
      async (tx) => backend.leftBehind?.(mounts.storage(enterNamespace(tx, namespace), mount), NAMED_OBJECTS),
      { mode: "read", deadlineMs: request.deadlineMs, signal: request.signal, pacer: transaction.pacer },
    );
    if (names.length === 0) continue;
    const heading = `${namespace.path}${entry.path} has created objects that stay in the cloud. Delete them there:`;
    const more = names.length > NAMED_OBJECTS ? ["and more"] : [];
    warnings.push([heading, ...names.slice(0, NAMED_OBJECTS), ...more].join("\n  "));
  }
  return warnings;
}
