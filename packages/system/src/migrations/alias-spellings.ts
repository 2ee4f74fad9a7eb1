/** Release 0.1.0 found an alias only by its exact name. This step lists its aliases under the lower-case form too. */
import { fromHex, toHex } from "@strongroom/runtime";
import type { Migration } from "./migration.ts";

const ALIASES_PER_COMMAND = 256;
/** Releases up to 0.7.0 wrote this row after they had done the same work. */
const DONE = "aliases-indexed";

export const ALIAS_SPELLINGS: Migration = {
  name: "alias-spellings",
  async run({ services, store, cursor = "0:", commit }) {
    const { rows, entities, groups } = services.identities;
    if (await store.read((tx) => rows.view(tx).exists(DONE))) return;
    // The cursor has the number of the store, and the last storage key in it.
    const [first, key = ""] = cursor.split(":");
    let after = key === "" ? undefined : fromHex(key);
    for (const [at, { aliasNames }] of [...[entities, groups].entries()].slice(Number(first))) {
      do {
        const { unlisted, last } = await store.read((tx) => aliasNames.page(tx, { after, limit: ALIASES_PER_COMMAND }));
        after = last;
        if (last !== undefined && unlisted.length > 0)
          await commit((tx) => aliasNames.list(tx, unlisted), `${at}:${toHex(last)}`);
      } while (after !== undefined);
    }
  },
};
