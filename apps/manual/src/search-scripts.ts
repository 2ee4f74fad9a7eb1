/** The texts that the search looks through. They are scripts, because a page on a disk cannot fetch JSON. */
import type { Entry } from "./browser/entry.ts";
import type { Rendered } from "./markdown.ts";
import { PARTS, searchOf, trailOf } from "./outline.ts";
import { addressOf } from "./sources.ts";

const KEYWORDS = /^<!-- search: ([^>]{1,1000}) -->$/m;

/** Returns the scripts by address. Each dispatches an event of its scope's name, with the entries. */
export function searchScripts(contents: readonly Rendered[]): ReadonlyMap<string, string> {
  return new Map(
    (["default", "internals"] as const).map((scope) => {
      const entries = entriesIn(scope, contents);
      const script = `document.dispatchEvent(new CustomEvent("${scope}", { detail: ${JSON.stringify(entries)} }));\n`;
      return [`search/${scope}.js`, script];
    }),
  );
}

export function entriesIn(scope: "default" | "internals", contents: readonly Rendered[]): readonly Entry[] {
  return contents.filter(({ page }) => searchOf(page) === scope).flatMap(entriesOf);
}

function entriesOf({ page, sections }: Rendered): readonly Entry[] {
  const above = trailOf(page).slice(1, -1);
  const keywords = KEYWORDS.exec(page.markdown)?.[1];
  return sections.map(({ level, anchor, heading, text }) => ({
    id: addressOf(page.path) + (level === 1 ? "" : `#${anchor}`),
    place: above.map(({ path, title }) => PARTS.get(path) ?? title).join(" › "),
    title: page.title,
    heading: level === 1 ? "" : heading,
    text: text.trim(),
    ...(level === 1 && keywords !== undefined && { keywords }),
  }));
}
