/** Arranges the pages in four parts, by their folders. */
import { basename, dirname, extname, join, relative } from "node:path/posix";
import { DOCS, isInDocs, isPicture, linksOf, type Sources } from "./sources.ts";

export interface Page {
  /** The path in the repository. The list of a folder without a README has the path that the README would have. */
  readonly path: string;
  readonly title: string;
  readonly markdown: string;
  /** The page above this one. Undefined for the front page. */
  parent?: Page;
  /** The pages below this one in the navigation. */
  readonly children: Page[];
}

const FRONT_PAGE = "docs/README.md";
const INTERNALS = "docs/internals/README.md";
const REFERENCE = "docs/reference/README.md";

/** The first pages of the parts, with their names in the navigation. */
export const PARTS: ReadonlyMap<string, string> = new Map([
  ["docs/start/README.md", "Start"],
  ["docs/guides/README.md", "Guides"],
  [REFERENCE, "Reference"],
  [INTERNALS, "Internals"],
]);

/** The other pages outside `docs` can only be reached by their links. */
const PLACES_OF_OUTSIDERS: ReadonlyMap<string, string> = new Map([
  ["CHANGELOG.md", REFERENCE],
  ["SECURITY.md", REFERENCE],
  ["CONTRIBUTING.md", INTERNALS],
]);

/** The titles of folders without a README, where the folder's name is not enough. */
const FOLDER_TITLES: Readonly<Record<string, string>> = {
  access: "Access control",
  auth: "Auth methods",
  clients: "Applications and tools",
  engines: "Secrets engines",
  http: "HTTP API",
  secrets: "Secrets engines",
};

/** Returns all pages by path. */
export function outline(sources: Sources): ReadonlyMap<string, Page> {
  const pages = new Map<string, Page>();
  for (const [path, bytes] of sources) if (!isPicture(path)) pages.set(path, pageOf(path, String(bytes)));
  // The loop also visits the lists that it adds.
  for (const page of pages.values()) {
    if (page.path === FRONT_PAGE) continue;
    const place = placeOf(page.path, pages);
    const parent = pages.get(place ?? FRONT_PAGE) ?? listOf(place ?? FRONT_PAGE);
    pages.set(parent.path, parent);
    page.parent = parent;
    if (place !== undefined) parent.children.push(page);
  }
  for (const page of pages.values()) sortChildren(page, pages);
  return pages;
}

/** Returns the path of the page that stands for a folder: `NAME.md` beside it, or else its README. */
export function indexOf(folder: string, pages: ReadonlyMap<string, Page>): string {
  return pages.has(`${folder}.md`) ? `${folder}.md` : join(folder, "README.md");
}

/** Returns the pages from the front page down to this one. */
export function trailOf(page: Page): readonly Page[] {
  return page.parent === undefined ? [page] : [...trailOf(page.parent), page];
}

/** Returns the search that finds the page: the default one, the one with internals, or none. */
export function searchOf(page: Page): "default" | "internals" | undefined {
  if (page.markdown === "" || page.parent?.children.includes(page) === false) return undefined;
  return trailOf(page)[1]?.path === INTERNALS ? "internals" : "default";
}

/** Returns the path of the page under which the navigation lists a page. */
function placeOf(path: string, pages: ReadonlyMap<string, Page>): string | undefined {
  if (!isInDocs(path) || extname(path) !== ".md") return PLACES_OF_OUTSIDERS.get(path);
  if (PARTS.has(path)) return FRONT_PAGE;
  const folder = dirname(basename(path) === "README.md" ? dirname(path) : path);
  return folder === DOCS ? INTERNALS : indexOf(folder, pages);
}

function pageOf(path: string, text: string): Page {
  if (extname(path) === ".md") {
    return { path, title: /^# (.+)/m.exec(text)?.[1]?.replaceAll("`", "") ?? path, markdown: text, children: [] };
  }
  const fence = "`".repeat(12);
  const markdown = `# \`${path}\`\n\n${fence}${extname(path).slice(1)}\n${text.trimEnd()}\n${fence}\n`;
  return { path, title: path, markdown, children: [] };
}

function listOf(path: string): Page {
  const name = basename(dirname(path));
  const title = FOLDER_TITLES[name] ?? name.charAt(0).toUpperCase() + name.slice(1).replaceAll("-", " ");
  return { path, title, markdown: "", children: [] };
}

/** The order is that of the links on the pages above, the nearest first. Pages without such a link follow by title. */
function sortChildren(parent: Page, pages: ReadonlyMap<string, Page>): void {
  const links = trailOf(parent)
    .toReversed()
    .flatMap(({ path, markdown }) => linksOf(path, markdown))
    .map((path) => (pages.has(path) ? path : indexOf(path, pages)));
  const order = parent.path === FRONT_PAGE ? [...PARTS.keys()] : links;
  const rank = ({ path }: Page): number => (order.includes(path) ? order.indexOf(path) : order.length);
  parent.children.sort((a, b) => rank(a) - rank(b) || a.title.localeCompare(b.title, "en", { numeric: true }));
}

/** Returns the page's text. A folder without a README gets a list of its pages, with the first sentence of each. */
export function markdownOf(page: Page): string {
  if (page.markdown !== "") return page.markdown;
  const items = page.children.map(
    (child) => `- [${child.title}](${relative(dirname(page.path), child.path)})\\\n  ${summaryOf(child) || "&nbsp;"}`,
  );
  return `# ${page.title}\n\n${items.join("\n\n")}\n`;
}

function summaryOf({ markdown, children }: Page): string {
  if (markdown === "") return children.map(({ title }) => title).join(" · ");
  const paragraph = markdown.split("\n\n").find((block) => /^(?:\w|\[|`\w)/.test(block)) ?? "";
  const [sentence = ""] = paragraph.replaceAll("\n", " ").split(/(?<=\.) /);
  return sentence.replaceAll(/\[([^[\]]+)\]\([^()]+\)/g, "$1").replaceAll(/\[\^[\w-]+\]/g, "");
}
