import type { KeyedRow, KeyRange } from "@strongroom/storage";
import { type Review, STEPS_OF_A_ROW } from "../policies/review.ts";

const PAGE = 256;

/** Yields the rows of a range, and lets the worker serve other requests in between. */
export async function* rowsOf({ tx, pacer }: Review, range: KeyRange): AsyncGenerator<KeyedRow> {
  const rows = tx.iterate(range);
  try {
    for (let page = await rows.next(PAGE); page.length > 0; page = await rows.next(PAGE)) {
      for (const row of page) {
        await pacer.step(STEPS_OF_A_ROW);
        yield row;
      }
    }
  } finally {
    await rows.close();
  }
}
