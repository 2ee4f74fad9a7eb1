/** Reads the public names of Python modules. It relies on ruff's layout, so that the tests need no Python. */
import { commentAbove, type Declaration, type Library, type Member } from "./library.ts";
import { read, sourceFiles } from "./sources.ts";

const FOLDER = "packages/client-python";
const SOURCES = `${FOLDER}/src/strongroom`;

export function pythonLibrary(): Library {
  // The blocking classes only wrap those for asyncio, which have the signatures and docstrings.
  const inner = sourceFiles(`${SOURCES}/_*.py`)
    .filter((file) => !file.endsWith("/_blocking.py"))
    .flatMap((file) => pythonDeclarations(read(file)));
  const exported = (module: string, from: readonly Declaration[], prefix: string): Declaration[] =>
    [...(/^__all__ = \[(.*?)\]/ms.exec(read(`${SOURCES}/${module}.py`))?.[1] ?? "").matchAll(/"(\w+)"/g)]
      .map(([, name = ""]) => name)
      .filter((name) => !modules.includes(name))
      .map((name) => ({
        ...(from.find((each) => each.name === name) ?? { signature: name, doc: undefined, fields: [], methods: [] }),
        name: prefix + name,
      }));
  const modules = sourceFiles(`${SOURCES}/[a-z]*.py`)
    .map((file) => file.slice(SOURCES.length + 1, -".py".length))
    .filter((name) => name !== "aio");
  return {
    file: "python",
    title: "Python library",
    language: "python",
    folder: FOLDER,
    lead: [
      "The names are those of the package `strongroom`. The signatures are those of `strongroom.aio`, for asyncio. " +
        "The classes of `strongroom` itself have the same methods without `async`, and any number of threads may share them. " +
        "[The guide](../../guides/clients/python.md) has examples.",
    ],
    declarations: [
      ...exported("__init__", inner, ""),
      ...modules.flatMap((name) => exported(name, pythonDeclarations(read(`${SOURCES}/${name}.py`)), `${name}.`)),
    ],
  };
}

export function pythonDeclarations(source: string): Declaration[] {
  const lines = source.split("\n");
  return lines.flatMap((line, i): Declaration[] => {
    const [, alias] = /^([A-Za-z]\w*) = /.exec(line) ?? [];
    if (alias !== undefined)
      return [{ name: alias, signature: line, doc: commentAbove(lines, i, "#:"), fields: [], methods: [] }];
    const own = definitionAt(lines, i, "");
    if (own === undefined) return [];
    const end = lines.findIndex((later, at) => at > i && /^[^\s)]/.test(later));
    const body = line.startsWith("class ") ? lines.slice(i + 1, end < 0 ? undefined : end) : [];
    const members = body.flatMap((_, at) => {
      const member = definitionAt(body, at, "    ");
      return member === undefined ? [] : [{ ...member, isProperty: body[at - 1]?.trim() === "@property" }];
    });
    const isPublic = ({ name }: Member): boolean => !name.startsWith("_");
    const properties = members
      .filter(({ isProperty }) => isProperty)
      .map((each) => ({ ...each, signature: each.signature.split(" -> ")[1] ?? "" }));
    const init = members.find(({ name }) => name === "__init__")?.signature;
    return [
      {
        ...own,
        // A constructor with a session is for the library itself.
        signature: init === undefined || /Session|: "/.test(init) ? own.signature : `${own.signature}\n    ${init}`,
        fields: [...attributesOf(body), ...properties].filter(isPublic),
        methods: members.filter(({ isProperty }) => !isProperty).filter(isPublic),
      },
    ];
  });
}

/** Returns the class or function that begins at a line with exactly this indentation. */
function definitionAt(lines: readonly string[], start: number, indent: string): Member | undefined {
  const [, spaces, name] = /^( *)(?:class|def|async def) (\w+)/.exec(lines[start] ?? "") ?? [];
  if (name === undefined || spaces !== indent) return undefined;
  const end = lines.findIndex((line, i) => i >= start && line.endsWith(":"));
  const head = lines.slice(start, end + 1).map((line) => line.slice(indent.length));
  const doc = /^\s*"""(.*?)"""/s.exec(lines.slice(end + 1).join("\n"))?.[1];
  return { name, signature: head.join("\n").slice(0, -1), doc: doc?.replaceAll(/^ +/gm, "") };
}

/** Returns the annotated fields of a class, and the attributes that its constructor sets. */
function attributesOf(body: readonly string[]): Member[] {
  return body.flatMap((line, i) => {
    const method = body.slice(0, i).findLast((above) => /^ {4}(?:async )?def /.test(above));
    const [, name, type = ""] =
      /^ {4}(\w+): (.*)$/.exec(line) ??
      (method?.includes("__init__") ? /^ {8}self\.(\w+)(?:: ([^=]*))? = /.exec(line) : null) ??
      [];
    return name === undefined
      ? []
      : [{ name, signature: type.replace(/ = field\(.*/, ""), doc: commentAbove(body, i, "#:") }];
  });
}
