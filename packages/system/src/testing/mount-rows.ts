/** Changes the rows of a mount past its backend, for tests of the formats that are only read. */
import { enterNamespace, ROOT_NAMESPACE } from "@strongroom/core/common";
import type { LogicalStorage } from "@strongroom/logical";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { runTransaction } from "@strongroom/storage";
import type { TestNode } from "./test-node.ts";

type Row = Record<string, unknown>;

/** Runs `change` in one write. `mountPath` includes the namespace, such as `team/secret/`. */
export async function changeRows(
  { store, services: { mounts, namespaces } }: TestNode,
  mountPath: string,
  change: (storage: LogicalStorage) => void,
): Promise<void> {
  await runTransaction(
    store,
    (tx) => {
      const { namespace, path } = namespaces.tree(tx, "read").resolve(ROOT_NAMESPACE, mountPath);
      const mount = present(mounts.all(tx, "read").of(namespace.id).byPath.get(path), `a mount is at ${mountPath}`);
      change(mounts.storage(enterNamespace(tx, namespace), mount));
    },
    { mode: "write", deadlineMs: Number.POSITIVE_INFINITY },
  );
}

/** Replaces a row of JSON. `change` gets and returns all of its members, also the number of its format. */
export function rewriteRow(
  node: TestNode,
  { mount, path }: { readonly mount: string; readonly path: string },
  change: (row: Row) => Row,
): Promise<void> {
  return changeRows(node, mount, (storage) => {
    const row = JSON.parse(fromUtf8(present(storage.get(path), `the row ${path} exists`))) as Row;
    storage.put(path, utf8(JSON.stringify(change(row))));
  });
}
