/** Reads the exported names of Go files. It relies on gofmt's layout, so that the tests need no Go. */
import { basename, dirname } from "node:path";
import { commentAbove, type Declaration, type Library, type Member } from "./library.ts";
import { prose } from "./markdown.ts";
import { read, sourceFiles } from "./sources.ts";

const FOLDER = "packages/client-go";
/** Methods that implement an interface of the standard library, which describes them. */
const STANDARD = new Set(["Error", "Unwrap", "String", "GoString", "Format", "LogValue"]);

export function goLibrary(): Library {
  const packages = Map.groupBy(
    sourceFiles(`${FOLDER}/*.go`, `${FOLDER}/awsauth/*.go`, `${FOLDER}/pgxauth/*.go`),
    dirname,
  );
  const declarations = [...packages].flatMap(([folder, files]) => {
    const prefix = folder === FOLDER ? "" : `${basename(folder)}.`;
    return goDeclarations(files.map(read).join("\n")).map((each) => ({ ...each, name: prefix + each.name }));
  });
  const overview = docAbove(read(`${FOLDER}/client.go`).split("\npackage ")[0]?.split("\n") ?? []) ?? "";
  return {
    file: "go",
    title: "Go library",
    language: "go",
    folder: FOLDER,
    lead: [...overview.split("\n\n").map(prose), "[The guide](../../guides/clients/go.md) has examples."],
    declarations: declarations.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

export function goDeclarations(source: string): Declaration[] {
  const lines = source.split("\n");
  const found: Declaration[] = [];
  const methods: (Member & { readonly owner: string })[] = [];
  const constants: Member[] = [];
  for (const [i, line] of lines.entries()) {
    const [, keyword, owner, name] = /^(func|type|var|const) (?:\(\w* ?\*?(\w+)[^)]*\) )?([A-Z]\w*)/.exec(line) ?? [];
    if (line === "const (") constants.push(...membersAfter(lines, i));
    if (name === undefined) continue;
    const member = { name, signature: signatureAt(lines, i), doc: docAbove(lines, i) };
    const fields = keyword === "type" && line.endsWith("{") ? membersAfter(lines, i) : [];
    if (owner === undefined) found.push({ ...member, fields, methods: [] });
    else if (!STANDARD.has(name)) methods.push({ ...member, owner });
  }
  const typeOf = ({ signature }: Member): string | undefined => signature.split(" ")[0];
  const untyped = constants.filter((constant) => !found.some(({ name }) => name === typeOf(constant)));
  return [
    ...found.map((each) => ({
      ...each,
      fields: [...each.fields, ...constants.filter((constant) => typeOf(constant) === each.name)],
      methods: methods.filter(({ owner }) => owner === each.name),
    })),
    ...untyped.map((each) => ({ ...each, signature: `const ${each.name} ${each.signature}`, fields: [], methods: [] })),
  ];
}

/** Returns the declaration that begins at a line, up to its body. */
function signatureAt(lines: readonly string[], start: number): string {
  const end = lines[start]?.endsWith("(") ? lines.findIndex((line, i) => i > start && line.startsWith(")")) : start;
  return lines
    .slice(start, end + 1)
    .join("\n")
    .replace(/ \{(?: .*)?$/, "");
}

/** Returns the exported entries of a struct, an interface or a group of constants. */
function membersAfter(lines: readonly string[], start: number): Member[] {
  const end = lines.findIndex((line, i) => i > start && /^[)}]/.test(line));
  return lines.slice(start + 1, end).flatMap((line, offset) => {
    const [declared = "", comment] = line.split(" // ");
    const [, name, type = ""] = /^\t([A-Z]\w*(?:, \w+)*)(.*)$/.exec(declared) ?? [];
    if (name === undefined) return [];
    const doc = comment === undefined ? docAbove(lines, start + 1 + offset) : linked(comment);
    return [{ name, signature: type.trim().replaceAll(/\s+/g, " "), doc }];
  });
}

function docAbove(lines: readonly string[], index = lines.length): string | undefined {
  const text = commentAbove(lines, index, "//");
  return text && linked(text);
}

/** Go's doc comments put a name in brackets. */
function linked(text: string): string {
  return text.replaceAll(/(?<!\w)\[([A-Za-z][\w.]*)\]/g, "`$1`");
}
