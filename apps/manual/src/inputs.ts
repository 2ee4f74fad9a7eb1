/** Tells whether a site was built from the files as they are now. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { filesIn, readSources, type Sources } from "./sources.ts";

export const LOGO = "apps/console/src/shell/logo.svg";
export const FONT: string = fileURLToPath(
  import.meta.resolve("@fontsource-variable/inter/files/inter-latin-wght-normal.woff2"),
);

/** The files of others that the site contains. */
export const SHIPPED_MODULES: readonly string[] = [
  FONT,
  ...["minisearch", "stemmer"].map((name) => fileURLToPath(import.meta.resolve(name))),
];

/** Returns the comment that ends the front page: a hash of the sources, the generator and the libraries' versions. */
export function stampOf(root: string, sources: Sources): string {
  const generator = [...filesIn(root, "apps/manual/src"), "package-lock.json", LOGO];
  const hash = createHash("sha256");
  for (const [path, bytes] of sources) hash.update(`${path} ${bytes.length}\n`).update(bytes);
  for (const path of generator) hash.update(readFileSync(join(root, path)));
  return `<!-- inputs ${hash.digest("hex")} -->\n`;
}

export function isCurrent(root: string, directory: string): boolean {
  const page = join(directory, "index.html");
  return existsSync(page) && readFileSync(page, "utf8").endsWith(stampOf(root, readSources(root)));
}
