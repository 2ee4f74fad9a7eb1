/** The modules of the repository that a file may load, directly or through others. */

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { parseSync } from "oxc-parser";
import { ROOT, textOf } from "./repository.ts";

const direct = new Map<string, readonly string[]>();
const closures = new Map<string, ReadonlySet<string>>();

/** Returns `file` and all that it imports, at once or on use. Imports of types do not count. */
export function importsOf(file: string): ReadonlySet<string> {
  const known = closures.get(file);
  if (known !== undefined) return known;
  const found = new Set([file]);
  for (const one of found) for (const imported of directImportsOf(one)) found.add(imported);
  closures.set(file, found);
  return found;
}

function directImportsOf(file: string): readonly string[] {
  const known = direct.get(file);
  if (known !== undefined) return known;
  const text = textOf(file);
  const { staticImports, staticExports, dynamicImports } = parseSync(file, text).module;
  const specifiers = [
    ...staticImports.filter(({ start }) => !text.startsWith("import type ", start)),
    ...staticExports.flatMap(({ entries }) => entries).filter(({ isType }) => !isType),
  ].flatMap(({ moduleRequest }) => moduleRequest?.value ?? []);
  specifiers.push(...dynamicImports.map(({ moduleRequest: { start, end } }) => text.slice(start + 1, end - 1)));
  const found = [...new Set(specifiers)]
    .map((specifier) => resolved(specifier, file))
    .filter((path) => /\.tsx?$/.test(path) && existsSync(`${ROOT}/${path}`));
  direct.set(file, found);
  return found;
}

/** Returns the empty text for a module from outside the repository. */
function resolved(specifier: string, importer: string): string {
  if (specifier.startsWith(".")) return join(dirname(importer), specifier);
  if (!specifier.startsWith("@strongroom/")) return "";
  return relative(ROOT, createRequire(`${ROOT}/${importer}`).resolve(specifier));
}
