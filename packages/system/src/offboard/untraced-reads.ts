/**
 * The trail shows neither where a move or a copy has led, nor the reads at the source of an import. Each is a doubt until the
 * operator accepts it.
 */
import { nameOfPath } from "../policies/secret-names.ts";
import type { History } from "./history.ts";
import { atPlace, type Place, pastRead, placesOf, readPlaces } from "./known-secrets.ts";
import type { Offboarding } from "./offboarding.ts";
import { accepts, type SetUpWish, someOf } from "./set-up-access.ts";

const IMPORTS_MAX = 1000;
const DOUBTS = {
  move: (names: string) =>
    `the client has read ${names} before a move: replace the values at the new paths, and repeat with -accept=OLD_PATH`,
  copy: (names: string) =>
    `the client has read ${names}, which kv copy has made or copied: replace the values at the other paths, and repeat with -accept=PATH`,
  import: () =>
    "secrets were imported, and the reads at their source are unknown: replace what the client could read there, and repeat with -accept=imports",
};

export async function reportUntraced(run: Offboarding, history: History, wish: SetUpWish): Promise<void> {
  const transfers = history.reads.length > 0 ? await history.transfers() : [];
  const imports = await history.imports(IMPORTS_MAX);
  const found = { move: new Set<string>(), copy: new Set<string>(), import: new Set<string>() };
  await run.review(async (review) => {
    const last = new Map<string, number>();
    for (const { path, time } of [...transfers, ...imports]) {
      await review.pacer.step();
      const places = placesOf(run.services, review.tx, run.within, path);
      for (const place of places) last.set(`${place.mountUuid}/${place.path.replace(/\/$/, "")}`, Date.parse(time));
      const isImport = /sys\/import-record\/[^/]+$/.test(path) || places[0]?.path.startsWith("restore/");
      if (isImport || imports.length >= IMPORTS_MAX) found.import.add("imports");
    }
    for (const { place, reads } of await readPlaces(review, run.within, history.reads.map(pastRead))) {
      await review.pacer.step(place.path.length);
      const movedMs = Math.max(...requestsFor("move", place).map((move) => last.get(move) ?? 0));
      const isCopied = requestsFor("copy", place).some((copy) => last.has(copy));
      await atPlace(run.services, review, place, (hooks, context) => {
        const path = run.report.pathOf(place.namespace, context.mount.path + place.path);
        if (reads.some(({ timeMs }) => timeMs <= movedMs)) found.move.add(nameOfPath(review, run.within, path));
        if (isCopied || hooks.isCopy?.(context, place.path)) found.copy.add(nameOfPath(review, run.within, path));
      });
    }
  });
  for (const kind of ["move", "copy", "import"] as const) {
    for (const name of found[kind])
      run.report.grant({ kind: "reads", name, state: accepts(wish, name) ? "accepted" : "untraced", detail: kind });
    const open = [...found[kind]].filter((name) => !accepts(wish, name));
    if (open.length > 0) run.report.doubts.add(DOUBTS[kind](someOf(open)));
  }
}

/** Returns `UUID/move`, `UUID/move/a` and `UUID/move/a/b` for `data/a/b`, and for `a/b` from before the engine had versions. */
function requestsFor(kind: "move" | "copy", { mountUuid, path }: Place): readonly string[] {
  const segments = [kind, ...path.replace(/^data\//, "").split("/")];
  return segments.map((_, last) => [mountUuid, ...segments.slice(0, last + 1)].join("/"));
}
