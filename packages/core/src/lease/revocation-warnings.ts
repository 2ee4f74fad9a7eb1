/**
 * The last warnings of a mount's revocations. The leader revokes, and deletes the lease, so a request on another node finds them
 * in this row of the mount.
 */
import { JsonRow, type LogicalStorage } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, isOpen } from "../common/namespace.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";

interface Warning {
  readonly text: string;
  readonly timeMs: number;
}

const PATH = "revocation-warnings";
const ROW = new JsonRow<{ readonly warnings: readonly Warning[] }>("the warnings of revocations", { format: 1 });
const WARNINGS_MAX = 16;
/** The leader's reading of the log's time may be behind that of the node that asks. */
const SKEW_MS = 2000;

export function storeWarnings(storage: LogicalStorage, texts: readonly string[], nowMs: number): void {
  const added = [...new Set(texts)].map((text) => ({ text, timeMs: Math.floor(nowMs) }));
  const earlier = ROW.read(storage, PATH)?.warnings.filter(({ text }) => !texts.includes(text)) ?? [];
  ROW.write(storage, PATH, { warnings: [...added, ...earlier].slice(0, WARNINGS_MAX) });
}

/** Returns what the engines of these mounts, of any namespace, have warned of since a log time. */
export function revocationWarnings(
  { mounts, namespaces }: { readonly mounts: Mounts; readonly namespaces: NamespaceStore },
  tx: Transaction,
  mountUuids: readonly string[],
  sinceMs: number,
): readonly string[] {
  const texts = [...new Set(mountUuids)].flatMap((uuid) => {
    const mount = mounts.all(tx, "read").enabled(uuid);
    const namespace = mount && namespaces.tree(tx, "read").ownerOf(mount.entry);
    if (mount?.backend.revoke === undefined || namespace === undefined || !isOpen(namespace)) return [];
    const row = inNamespace(tx, namespace, () => ROW.read(mounts.storage(tx, mount), PATH));
    return row?.warnings.flatMap(({ text, timeMs }) => (timeMs >= sinceMs - SKEW_MS ? text : [])) ?? [];
  });
  return [...new Set(texts)];
}
