/** Makes each guide begin with its task and a tested example. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { describe, expect, it } from "vitest";

const MAX_TASK_WORDS = 90;

const root = resolve(import.meta.dirname, "../../..");
const text = (page: string): string => readFileSync(join(root, page), "utf8");
const countWords = (prose: string): number => prose.match(/\S+/g)?.length ?? 0;
const filesIn = (folder: string, ending = /\.md$/): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => ending.test(name))
    .map((name) => join(folder, name));

const guides = filesIn("docs/guides");
const pages = [...filesIn("docs/start"), ...guides];
/** Each marker, with its page as `docs/guide.ts` names it, and the paragraph below it. */
const markers = pages.flatMap((page) =>
  [...text(page).matchAll(/^<!-- tested by (\S+) -->\n((?:.+\n)*)/gm)].map(([, test = "", below = ""]) => ({
    page: page.replace("docs/guides/", ""),
    test,
    below,
  })),
);

describe("the start and the guides", () => {
  it("enable nothing that setup has enabled", () => {
    const again = /(?<!\|\| )strongroom (?:auth enable userpass|audit enable file|secrets enable -path=secret )/;
    expect(pages.filter((page) => again.test(text(page)))).toEqual([]);
  });

  it("name only tests that read their page", () => {
    const unread = markers.filter(
      ({ page, test, below }) => !below.startsWith("1. ") && !text(test).includes(`${page}"`),
    );
    expect(unread.map(({ page, test }) => `${page}: ${test}`)).toEqual([]);
  });

  it("have steps in the console whose buttons and fields the named test uses, or that are titles of the console", () => {
    const titles = filesIn("apps/console/src", /\.tsx?$/)
      .map(text)
      .join();
    const unknown = markers
      .filter(({ below }) => below.startsWith("1. "))
      .flatMap(({ page, test, below }) =>
        [...below.matchAll(/\*\*(.+?)\*\*|`(.+?)`/g)]
          .flatMap(([, bold, field = ""]) => (bold ?? field).split(" › "))
          // A tab of a mount is named after its segment of the address.
          .filter((name) => ![name, `/${name.toLowerCase()}/`].some((each) => text(test).includes(each)))
          .filter((name) => !titles.includes(`"${name}"`))
          .map((name) => `${page}: ${name}`),
      );
    expect(unknown).toEqual([]);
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
