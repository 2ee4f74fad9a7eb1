/** Checks the links of a built site. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { filesIn, targetOf } from "./sources.ts";

/** Returns each link to a missing file or anchor, and each file that would be loaded from another host. */
export function deadLinks(directory: string): readonly string[] {
  const files = new Map(
    filesIn(directory, ".").map((path) => {
      const html = path.endsWith(".html") ? readFileSync(join(directory, path), "utf8") : "";
      const attributes = [...html.matchAll(/ (id|href|src)="([^"]*)"/g)].map(([, name, value = ""]) => ({
        name,
        value,
      }));
      const anchors = new Set(attributes.filter(({ name }) => name === "id").map(({ value }) => `#${value}`));
      return [path, { anchors, links: attributes.filter(({ name }) => name !== "id") }];
    }),
  );
  return [...files].flatMap(([page, { links }]) =>
    links
      .filter(({ name, value }) => {
        const target = targetOf(page, decodeURI(value));
        if (target === undefined) return name === "src";
        const file = files.get(target.path);
        return file === undefined || (target.hash !== "" && !file.anchors.has(target.hash));
      })
      .map(({ value }) => `${page}: ${value}`),
  );
}
