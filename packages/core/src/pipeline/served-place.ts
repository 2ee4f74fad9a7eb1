/** The paths that a mount makes other names of a shorter one. Policies, gates, quotas and the audit trail see only that. */
import type { Transaction } from "@strongroom/storage";
import { inNamespace } from "../common/namespace.ts";
import type { CoreServices } from "../endpoint/services.ts";
import { AUTH_PREFIX } from "../mounts/mount-entry.ts";
import { mountEntryAt } from "../mounts/mounts.ts";
import type { NamespacedPath, NamespaceTree } from "../namespaces/namespace-tree.ts";
import type { CoreRequest } from "../request/request.ts";

const MOUNTS = "sys/mounts/";
const TUNE = "/tune";

/**
 * Locates a request. Reading or tuning a path inside a mount means that mount, and a mount with
 * `trim_request_trailing_slashes` takes writes to a path that ends in a slash. Throws `NamespaceSealedError`.
 */
export function servedPlace(
  { mounts }: Pick<CoreServices, "mounts">,
  tx: Transaction,
  tree: NamespaceTree,
  sent: CoreRequest,
): NamespacedPath | undefined {
  const place = tree.locate(sent);
  if (place === undefined) return undefined;
  const { namespace, path } = place;
  const { operation } = sent;
  const writes = operation === "update" || operation === "patch";
  const head = path.startsWith(MOUNTS) ? MOUNTS : path.startsWith(`sys/${AUTH_PREFIX}`) ? "sys/" : "";
  const tail = head !== "" && path.endsWith(TUNE) ? TUNE : "";
  const isOfMount = operation === "read" ? head === MOUNTS || tail !== "" : operation === "update" && tail !== "";
  const mayBeLonger = head === "" ? writes && path.endsWith("/") : isOfMount;
  if (!mayBeLonger || namespace.closing || sent.engine !== undefined) return place;
  const inner = path.slice(head.length, path.length - tail.length);
  const mount = inNamespace(tx, namespace, () => mountEntryAt(mounts.table(tx, "read"), inner));
  if (mount === undefined || inner.length <= mount.path.length) return place;
  if (head === "") return mount.trimsSlashes ? { namespace, path: path.slice(0, -1) } : place;
  return { namespace, path: head + mount.path.slice(0, -1) + tail };
}
