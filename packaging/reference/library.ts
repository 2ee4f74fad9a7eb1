/** The page of a client library, whatever its language. */
import type { Descriptions } from "./descriptions.ts";
import { code, fenced, linkTo, type Page, page, table } from "./markdown.ts";

/** A function, a method, a field or a constant. */
export interface Member {
  readonly name: string;
  /** The declaration without its body; of a field, its type. */
  readonly signature: string;
  readonly doc: string | undefined;
}

/** A public name of a module. */
export interface Declaration extends Member {
  readonly fields: readonly Member[];
  readonly methods: readonly Member[];
}

export interface Library {
  /** The name of the page, without its extension. */
  readonly file: string;
  readonly title: string;
  readonly language: string;
  readonly folder: string;
  readonly lead: readonly string[];
  readonly declarations: readonly Declaration[];
}

export function libraryPage(library: Library, descriptions: Descriptions): Page {
  const { file, title, language, folder, lead, declarations } = library;
  // Doc comments may have examples, which are Markdown already.
  const described = (name: string, doc: string | undefined): string[] =>
    (doc ?? "")
      .split(/(^```.*?^```$)/ms)
      .flatMap((part, i) => (i % 2 === 1 ? [part] : part.split(/\n{2,}/)))
      .filter((part, i) => i === 0 || part.trim() !== "")
      .map((part) => (part.startsWith("```") ? part : descriptions.line(`${name} in ${folder}`, part)));
  const sections = declarations.flatMap(({ name, signature, doc, fields, methods }) => [
    `## ${code(name)}`,
    fenced(signature, language),
    ...described(name, doc),
    table(
      ["name", "type", "description"],
      fields.map((field) => [
        code(field.name),
        field.signature && code(field.signature.replaceAll(/\s+/g, " ")),
        described(`${name}.${field.name}`, field.doc).join(" "),
      ]),
    ),
    ...methods.flatMap((method) => [
      `### ${code(`${name}.${method.name}`)}`,
      fenced(method.signature, language),
      ...described(`${name}.${method.name}`, method.doc),
    ]),
  ]);
  return page(`libraries/${file}.md`, { title, source: `the doc comments in ${folder}` }, [
    ...lead,
    declarations.map(({ name }) => linkTo(code(name))).join(", "),
    ...sections,
  ]);
}

/** Returns the lines directly above `index` that begin with `marker`, without it. */
export function commentAbove(lines: readonly string[], index: number, marker: string): string | undefined {
  const start = lines.slice(0, index).findLastIndex((line) => !line.trimStart().startsWith(marker)) + 1;
  const texts = lines.slice(start, index).map((line) => line.trimStart().slice(marker.length).trim());
  return texts.length === 0 ? undefined : texts.join("\n");
}
