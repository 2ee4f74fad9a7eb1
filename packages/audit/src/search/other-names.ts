/** Maps a recorded path to the paths that its secret has now, by the periods that a query names. */
import type { OtherNames, SearchQuery } from "./types.ts";

/** A move has the log's time, and a record that of a node's clock. A request this close to a move counts for both sides. */
export const MOVE_MARGIN_MS = 2000;

type Period = OtherNames["periods"][number];

interface Start {
  readonly group: OtherNames;
  /** The start of the present paths. */
  readonly present: string;
  readonly byName: ReadonlyMap<string, readonly Period[]>;
}

export interface PresentPath {
  readonly path: string;
  readonly isCopy: boolean;
  /** The time from the request to the nearer end of the period. It is negative outside of the period. */
  readonly insideMs: number;
}

export class OtherNameIndex {
  readonly #starts = new Map<string, Start[]>();

  constructor(groups: SearchQuery["otherNames"] = []) {
    for (const group of groups) {
      const byName = Map.groupBy(group.periods, ({ name }) => name);
      for (const [recorded, present] of group.starts)
        this.#starts.set(recorded, [...(this.#starts.get(recorded) ?? []), { group, present, byName }]);
    }
  }

  /** Returns the present paths for all periods of a recorded one. The period that contains `timeMs` best comes first. */
  presentPaths(path: string, operation = "read", timeMs = 0): readonly PresentPath[] {
    if (this.#starts.size === 0) return [];
    const found: PresentPath[] = [];
    for (const start of foldersOf(path)) {
      const rest = path.slice(start.length);
      for (const { group, present, byName } of this.#starts.get(start) ?? []) {
        if (group.isCopy && operation !== "read") continue;
        for (const period of [...new Set(["", ...foldersOf(rest), rest])].flatMap((name) => byName.get(name) ?? [])) {
          const { name, presentName, sinceMs = -Infinity, untilMs = Infinity } = period;
          const insideMs = Math.min(timeMs - sinceMs, untilMs - timeMs);
          found.push({ path: present + presentName + rest.slice(name.length), isCopy: group.isCopy, insideMs });
        }
      }
    }
    return found.sort((a, b) => Number(a.isCopy) - Number(b.isCopy) || Math.sign(b.insideMs - a.insideMs));
  }
}

/** Returns paths and folders whose last segments are those of all recorded paths. */
export function recordedEnds(groups: SearchQuery["otherNames"] = []): readonly string[] {
  return groups.flatMap(({ starts, periods }) =>
    periods.flatMap(({ name }) => starts.slice(0, name === "" ? undefined : 1).map(([start]) => start + name)),
  );
}

/** Returns `a/` and `a/b/` for `a/b/c`. */
function foldersOf(path: string): readonly string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1));
}
