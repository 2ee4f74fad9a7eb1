/** The modules of the repository that a file may load, directly or through others. */

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { cached, digestOf, memoized, ROOT, textOf } from "../repository.ts";
import { type Outline, outline } from "./outline.ts";

const OUTLINER = digestOf(textOf("test/tools/coverage/outline.ts"));

/** A file that is missing, or is no source, has an empty outline. */
export const outlineOf = memoized((file): Outline => {
  const text = /\.tsx?$/.test(file) && existsSync(`${ROOT}/${file}`) ? textOf(file) : "";
  return JSON.parse(cached("outlines", `${OUTLINER}${file}${text}`, () => JSON.stringify(outline(file, text))));
});

/** Returns `file` and all that it imports, at once or on use. Imports of types do not count. */
export const importsOf = memoized((file): ReadonlySet<string> => {
  const found = new Set([file]);
  for (const one of found) for (const imported of directImportsOf(one)) found.add(imported);
  return found;
});

/** Returns undefined for a module from outside the repository. */
export function resolved(specifier: string, importer: string): string | undefined {
  if (specifier === "") return importer;
  if (specifier.startsWith(".")) return join(dirname(importer), specifier);
  return specifier.startsWith("@strongroom/") ? entryOf(specifier) : undefined;
}

const directImportsOf = memoized((file) => outlineOf(file).imports.flatMap((one) => resolved(one, file) ?? []));

const entryOf = memoized((specifier) => {
  try {
    return relative(ROOT, createRequire(import.meta.url).resolve(specifier));
  } catch {
    // The compiler reports a missing entry.
    return undefined;
  }
});
