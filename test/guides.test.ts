/** Keeps the start and the guides short, and makes each guide begin with its task and a tested example. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { describe, expect, it } from "vitest";

const MAX_WORDS = 60_000;
const MAX_TASK_WORDS = 90;

const root = resolve(import.meta.dirname, "..");
const text = (page: string): string => readFileSync(join(root, page), "utf8");
const countWords = (prose: string): number => prose.match(/\S+/g)?.length ?? 0;
const pagesIn = (folder: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".md"))
    .map((name) => join(folder, name));

const guides = pagesIn("docs/guides");
const pages = [...pagesIn("docs/start"), ...guides];

describe("the start and the guides", () => {
  it(`have at most ${MAX_WORDS} words`, () => {
    expect(countWords(pages.map(text).join("\n"))).toBeLessThanOrEqual(MAX_WORDS);
  });

  it("name only test files that exist", () => {
    const missing = pages.flatMap((page) =>
      [...text(page).matchAll(/^<!-- tested by (\S+) -->$/gm)]
        .filter(([, file = ""]) => !file.endsWith(".test.ts") || !existsSync(join(root, file)))
        .map(([, file]) => `${page}: ${file}`),
    );
    expect(missing).toEqual([]);
  });
});

describe("a guide", () => {
  it.each(guides.filter((page) => basename(page) !== "README.md"))("%s begins with a task and an example", (page) => {
    const [title, ...lines] = text(page).split("\n");
    const end = lines.findIndex((line) => /^(?:```|<!--|\||#)/.test(line));
    const taskWords = countWords(lines.slice(0, end).join("\n"));
    expect(title).toMatch(/^# /);
    expect(taskWords, "words before the example").toBeGreaterThan(5);
    expect(taskWords, "words before the example").toBeLessThanOrEqual(MAX_TASK_WORDS);
    // The example is a session that docs.test.ts runs, or a block or numbered steps below the name of their test.
    expect(lines.slice(end, end + 3).join("\n")).toMatch(
      /^(?:```console dev-server\n\$ |<!-- tested by \S+ -->\n+(?:```|1\. ))/,
    );
  });
});
