/** Turns the rows of a test cluster into those of a release without the list of migrations. */
import { toHex } from "@strongroom/runtime";
import { KEY_KIND, runTransaction } from "@strongroom/storage";
import { PROGRESS_UUID } from "../migrations/progress-rows.ts";
import type { TestNode } from "./test-node.ts";

const PROGRESS_SCOPE = PROGRESS_UUID.replaceAll("-", "");

/** Deletes the rows of progress, and begins a new term as an upgrade does. The task `migrations` then runs all steps. */
export async function forgetMigrations(node: TestNode): Promise<void> {
  node.store.setLeadership({ leader: true, raftTerm: node.store.raftTerm() + 1 });
  await deleteRows(node, (key) => key[0] === KEY_KIND.barrier && toHex(key.subarray(5, 21)) === PROGRESS_SCOPE);
}

/** Also deletes the index of jobs with its switch, as in the data of cluster version 6. */
export async function forgetJobIndex(node: TestNode): Promise<void> {
  await forgetMigrations(node);
  await deleteRows(node, (key) => key[0] === KEY_KIND.index && (key[1] ?? 0) >> 4 === 1);
}

async function deleteRows({ store }: TestNode, selects: (key: Uint8Array) => boolean): Promise<void> {
  const keys = (await store.rows()).map(({ key }) => key).filter(selects);
  await runTransaction(
    store,
    (tx) => {
      for (const key of keys) tx.delete(key);
    },
    { mode: "write", deadlineMs: Number.POSITIVE_INFINITY },
  );
}
