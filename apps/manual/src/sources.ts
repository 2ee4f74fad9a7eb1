/** Finds the files of the site, and gives each its address. Paths are relative to the repository's root, with `/` on every system. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join as joinOnDisk, relative as relativeOnDisk, sep } from "node:path";
import { dirname, extname, join, relative } from "node:path/posix";

/** The contents of the files, by path. */
export type Sources = ReadonlyMap<string, Buffer>;

export const DOCS = "docs";

export const isPicture = (path: string): boolean => [".png", ".svg"].includes(extname(path));
export const isInDocs = (path: string): boolean => `${path}/`.startsWith(`${DOCS}/`);

/** Reads the pages in `docs`, and the files that they link to. */
export function readSources(root: string): Sources {
  const pages = filesIn(root, DOCS).filter((path) => path.endsWith(".md"));
  const linked = pages.flatMap((page) => linksOf(page, readFileSync(joinOnDisk(root, page), "utf8")));
  const paths = [...new Set([...pages, ...linked])].filter(
    (path) => !path.startsWith("../") && statSync(joinOnDisk(root, path), { throwIfNoEntry: false })?.isFile(),
  );
  return new Map(paths.toSorted().map((path) => [path, readFileSync(joinOnDisk(root, path))]));
}

export function filesIn(root: string, folder: string): readonly string[] {
  return readdirSync(joinOnDisk(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(relativeOnDisk(root, entry.parentPath).replaceAll(sep, "/"), entry.name))
    .toSorted();
}

/** Returns the paths that a page links to, in the order of its links. */
export function linksOf(page: string, markdown: string): readonly string[] {
  const hrefs = [...markdown.matchAll(/\]\(([^()\s]+)\)/g)].map(([, href = ""]) => href);
  return hrefs.flatMap((href) => targetOf(page, href)?.path ?? []);
}

/** Resolves a link of a page. Returns undefined if it leads to another site. */
export function targetOf(page: string, href: string): { readonly path: string; readonly hash: string } | undefined {
  if (/^[a-z]+:/.test(href)) return undefined;
  const [target = "", anchor] = href.split("#");
  const path = target === "" ? page : join(dirname(page), target).replace(/\/$/, "");
  return { path, hash: anchor === undefined ? "" : `#${anchor}` };
}

/** Returns the path of a file in the site, such as `guides/index.html` for `docs/guides/README.md`. */
export function addressOf(path: string): string {
  const name = isInDocs(path) ? relative(DOCS, path) : join("repository", path);
  return isPicture(path) ? name : `${name.replace(/\bREADME\.md$/, "index").replace(/\.md$/, "")}.html`;
}

/** Returns a relative link between two addresses, so that the site works below any path and from a disk. */
export function linkBetween({ from, to }: { readonly from: string; readonly to: string }): string {
  return relative(dirname(from), to);
}
