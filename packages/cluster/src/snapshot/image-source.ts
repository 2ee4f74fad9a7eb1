/** Lets a snapshot read from an image of the table, which leaves none of the table's files in memory. */
import { type TableImage, TableOpenError } from "@strongroom/storage";
import { REPLICA_STATE_KEY } from "../state/keys.ts";
import { decodeAppliedIndex } from "../state/replica-state.ts";
import type { SourceRows } from "./source.ts";

/** Takes ownership of the image. Undefined if the disk allows no image, or if the image lacks the entry at `index`. */
export async function imageSource(made: Promise<TableImage>, index: number): Promise<SourceRows | undefined> {
  let image: TableImage | undefined;
  let closed = false;
  const close = (): void => {
    // The next start of the node removes an image that is left.
    if (!closed) image?.close().catch(() => {});
    closed = true;
  };
  try {
    const opened = await made;
    image = opened;
    const state = await opened.get(REPLICA_STATE_KEY);
    if (state !== undefined && decodeAppliedIndex(state) >= index) {
      return { getSync: () => state, iterator: (range) => opened.iterator(range), close };
    }
  } catch (error) {
    close();
    if (!(error instanceof TableOpenError)) throw error;
  }
  close();
  return undefined;
}
