/** The trail does not show where a move has led. So a secret that was read and then moved is a doubt until the operator accepts it. */
import { nameOfPath } from "../policies/secret-names.ts";
import type { History } from "./history.ts";
import { type Place, placesOf } from "./known-secrets.ts";
import type { Offboarding } from "./offboarding.ts";
import { accepts, type SetUpWish, someOf } from "./set-up-access.ts";

export async function reportMoved(run: Offboarding, history: History | undefined, wish: SetUpWish): Promise<void> {
  const moves = history?.reads.length ? await history.moves() : [];
  if (history === undefined || moves.length === 0) return;
  const open = new Set<string>();
  await run.review(async (review) => {
    const places = (path: string) => placesOf(run.services, review.tx, run.within, path);
    const lastMoves = new Map<string, string>();
    for (const { path, time } of moves) {
      await review.pacer.step();
      for (const place of places(path)) lastMoves.set(`${place.mountUuid}/${place.path.replace(/\/$/, "")}`, time);
    }
    for (const { path, time } of history.reads) {
      await review.pacer.step(path.length);
      const own = places(path).flatMap(movesOf);
      if (own.some((move) => time <= (lastMoves.get(move) ?? ""))) open.add(nameOfPath(review, run.within, path));
    }
  });
  const names = [...open].filter((name) => !accepts(wish, name));
  if (names.length === 0) return;
  run.report.doubts.add(
    `the client has read ${someOf(names)} before a move: replace the values at the new paths, and repeat with -accept=OLD_PATH`,
  );
}

/** Returns `UUID/move`, `UUID/move/a` and `UUID/move/a/b` for `data/a/b`, and for `a/b` from before the engine had versions. */
function movesOf({ mountUuid, path }: Place): readonly string[] {
  const segments = ["move", ...path.replace(/^data\//, "").split("/")];
  return segments.map((_, last) => [mountUuid, ...segments.slice(0, last + 1)].join("/"));
}
