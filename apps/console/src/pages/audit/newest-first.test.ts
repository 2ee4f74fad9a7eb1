import { describe, expect, it } from "vitest";
import { newestFirst } from "./newest-first.ts";
import type { AuditedRequest, TrailPage } from "./trail.ts";

const START_MS = Date.UTC(2030, 0);
const LIMIT = 7;
const at = (ms: number): string => new Date(START_MS + ms).toISOString();

/** Searches requests at these times, which are sorted, as the server does. */
async function pagesOf(times: readonly number[], cutAs: "next" | "gap"): Promise<TrailPage[]> {
  const all = times.map((ms, index) => ({ time: at(ms), request_id: String(index) }) as AuditedRequest);
  const search = async ({ since, until = at(100_000) }: { since: string; until?: string }): Promise<TrailPage> => {
    const found = all.filter(({ time }) => time >= since && time <= until);
    const isCut = found.length > LIMIT;
    const gaps = isCut && cutAs === "gap" ? [{ node: "", kind: "cut", message: "too many" }] : [];
    return { requests: found.slice(0, LIMIT), next: isCut && cutAs === "next" ? "more" : "", until, gaps };
  };
  const pages: TrailPage[] = [];
  for await (const page of newestFirst(search, { since: "" })) pages.push(page);
  return pages;
}

describe.each(["next", "gap"] as const)("newestFirst, with a full page marked by %s", (cutAs) => {
  it("yields each request once, the newest page first, however the requests are spread", async () => {
    for (let seed = 1; seed <= 60; seed++) {
      const times = Array.from({ length: seed * 2 }, (_item, index) => (index * index * seed + index) % 100_001);
      const pages = await pagesOf(
        times.toSorted((a, b) => a - b),
        cutAs,
      );
      const ids = pages.toReversed().flatMap(({ requests }) => requests.map(({ request_id: id }) => Number(id)));
      expect(ids).toEqual([...times.keys()]);
      expect(pages.flatMap(({ gaps }) => gaps)).toEqual([]);
    }
  });

  it("names a millisecond that does not fit a page, and goes on before it", async () => {
    const pages = await pagesOf([1, ...Array<number>(LIMIT + 1).fill(50), 90], cutAs);
    expect(pages.flatMap(({ gaps }) => gaps.map(({ message }) => message))).toEqual([
      expect.stringMatching("millisecond"),
    ]);
    expect([...new Set(pages.flatMap(({ requests }) => requests.map(({ time }) => time)))]).toEqual(
      [90, 50, 1].map(at),
    );
  });
});
