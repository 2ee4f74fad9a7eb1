/** The place of a secret below its mount, and the access to its engine's hooks. */
import { enterNamespace, isOpen, type Namespace, namespaceOf } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { refsOf } from "@strongroom/core/lease";
import { resolveBelow } from "@strongroom/core/mounts";
import type { ExposureHooks } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { Review } from "./review.ts";

export interface Place {
  readonly namespace: Namespace;
  readonly mountUuid: string;
  readonly path: string;
}

type Use<T> = (hooks: ExposureHooks, context: Parameters<ExposureHooks["assess"]>[0]) => Promise<T> | T;

/** The places that a path may stand for. A mount may have moved since the path was recorded. */
export function placesOf(
  services: Pick<CoreServices, "mounts" | "namespaces">,
  tx: Transaction,
  within: Namespace,
  given: string,
): readonly Place[] {
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, given);
  if (!isOpen(namespace)) return [];
  const mounts = services.mounts.all(tx, "read");
  return refsOf(mounts.of(namespace.id), path).flatMap(({ mountUuid, path: below }) => {
    const backend = mounts.enabled(mountUuid)?.backend;
    return backend?.exposures === undefined
      ? []
      : { namespace, mountUuid, path: resolveBelow("", backend, below).path };
  });
}

/** Undefined if the mount is gone. The transaction is in the namespace of the place until the promise settles. */
export async function atPlace<T>(
  { mounts }: Pick<CoreServices, "mounts">,
  { tx, nowMs }: Pick<Review, "tx" | "nowMs">,
  { namespace, mountUuid }: Place,
  use: Use<T>,
): Promise<T | undefined> {
  mounts.guard(tx, mountUuid);
  const mount = mounts.all(tx, "read").enabled(mountUuid);
  const hooks = mount?.backend.exposures;
  if (mount === undefined || hooks === undefined) return undefined;
  const before = namespaceOf(tx);
  try {
    return await use(hooks, {
      storage: mounts.storage(enterNamespace(tx, namespace), mount),
      mount: mount.info,
      nowMs,
      mountWith: mounts.finder(tx, namespace),
    });
  } finally {
    enterNamespace(tx, before);
  }
}
