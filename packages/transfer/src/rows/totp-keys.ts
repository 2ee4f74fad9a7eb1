/** The keys of TOTP mounts. */
import { sleep } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { forEachAtOnce } from "../at-once.ts";
import type { ImportRun } from "../import/import-run.ts";
import { get, type Item } from "../import/kind.ts";
import { RowError } from "../snapshot/errors.ts";
import { joinedItems, NOT_IN_SNAPSHOT } from "./joins.ts";
import { eachMount, type Joiner, type RowImporter } from "./row-importer.ts";

const WHAT = "keys";
/** The servers begin a period at different moments if their clocks differ. */
const PAUSES_MS = [0, 1000, 4000];

/** Returns the name of a stored algorithm of one-time passwords. Throws `RowError`. */
export function totpAlgorithm(number: number): string {
  const name = ["SHA1", "SHA256", "SHA512"][number];
  if (name === undefined) throw new RowError("its algorithm is unknown");
  return name;
}

const joinKey: Joiner = ({ name }, { rows }) => {
  const key = rows.get(`key/${name}`)?.json();
  if (key === undefined) return NOT_IN_SNAPSHOT;
  const texts = ["key", "issuer", "account_name"].map((field) => [field, key.text(field)]);
  const numbers = ["period", "digits", "skew"].map((field) => [field, key.integer(field)]);
  return {
    secrets: { ...Object.fromEntries([...texts, ...numbers]), algorithm: totpAlgorithm(key.integer("algorithm")) },
  };
};

export const TOTP_ROWS: RowImporter = {
  understands: { totp: ["key/"] },
  joins: { totp: { "keys/": joinKey } },
  after: "setting",
  copy: eachMount(WHAT, (mount, context, tally) =>
    forEachAtOnce(joinedItems(context, mount, { what: WHAT, kindPath: "keys/" }), async (item) => {
      if (context.plans) return tally.copied(WHAT);
      const isProven = await tally.attempt(WHAT, item.path, () => hasSameCodes(context.run, item));
      if (isProven) tally.proven(WHAT);
      if (isProven === false)
        tally.gap(WHAT, item.path, "its codes differ from the source's: the key or a clock is another");
    }),
  ),
};

async function hasSameCodes({ source, target }: ImportRun, { mount, name }: Item): Promise<boolean> {
  for (const pauseMs of PAUSES_MS) {
    await sleep(nodeTimers, pauseMs);
    const [there, here] = await Promise.all([source, target].map((api) => get(api, `${mount}code/${name}`)));
    if (here?.["code"] !== undefined && here["code"] === there?.["code"]) return true;
  }
  return false;
}
