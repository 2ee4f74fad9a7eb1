/** Builds the site with Eleventy. */
import { appendFileSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { type Configuration, Eleventy } from "@11ty/eleventy";
import { writeAssets } from "./assets.ts";
import { stampOf } from "./inputs.ts";
import { layout } from "./layout.ts";
import { render } from "./markdown.ts";
import { outline } from "./outline.ts";
import { searchScripts } from "./search-scripts.ts";
import { addressOf, isPicture, readSources } from "./sources.ts";

/** Writes the manual of the project at `root` to an empty `directory`. */
export async function buildSite(root: string, directory: string): Promise<void> {
  const sources = readSources(root);
  const pages = outline(sources);
  const contents = [...pages.values()].map((page) => render(page, pages));
  const assets = await writeAssets(root, directory);
  // Eleventy takes paths from the working directory.
  const local = (path: string): string => `./${relative(process.cwd(), path).replaceAll(sep, "/")}`;

  const config = (eleventy: Configuration): void => {
    // All templates are virtual: the site also has pages from outside `docs`, and lists that are no files.
    eleventy.setTemplateFormats(["11ty.js"]);
    const add = (permalink: string, render: () => string): void =>
      eleventy.addTemplate(`${permalink}.11ty.js`, { data: { permalink }, render });
    for (const content of contents) add(addressOf(content.page.path), () => layout(content, assets));
    for (const [address, script] of searchScripts(contents)) add(address, () => script);
    for (const path of [...sources.keys()].filter(isPicture)) {
      eleventy.addPassthroughCopy({ [local(join(root, path))]: addressOf(path) });
    }
  };
  const eleventy = new Eleventy(local(import.meta.dirname), local(directory), { configPath: false, config });
  eleventy.disableLogger();
  await eleventy.write();
  appendFileSync(join(directory, "index.html"), stampOf(root, sources));
}
