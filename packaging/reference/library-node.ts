/** Reads the public names of the Node library, and the types that their signatures use. */
import { dirname, join } from "node:path";
import { type ClassElement, type Comment, type Node, parseSync, type Span, type TSSignature } from "oxc-parser";
import type { Declaration, Library, Member } from "./library.ts";
import { read } from "./sources.ts";

const FOLDER = "packages/client";

export function nodeLibrary(): Library {
  const index = `${FOLDER}/src/index.ts`;
  const byFile = Map.groupBy(
    parseSync(index, read(index)).module.staticExports.flatMap(({ entries }) => entries),
    ({ moduleRequest }) => join(dirname(index), moduleRequest?.value ?? ""),
  );
  const declarations = [...byFile].flatMap(([file, entries]) =>
    withTheirTypes(
      entries.map(({ exportName }) => exportName.name ?? ""),
      withTheirBases(file),
    ),
  );
  const byName = new Map(declarations.map((each) => [each.name, each]));
  return {
    file: "node",
    title: "Node library",
    language: "ts",
    folder: FOLDER,
    lead: [
      "The names are those of `@strongroom/client`. Begin with [`StrongroomClient.connect`](#strongroomclientconnect). " +
        "[The guide](../../guides/clients/client.md) has examples.",
    ],
    declarations: [...byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

/** Returns the declarations of a file, and the imported ones that they extend. */
function withTheirBases(file: string): Declaration[] {
  const source = read(file);
  const own = nodeDeclarations(source);
  const bases = new Set(
    own.flatMap(({ signature }) => /^interface .* extends (.*)/.exec(signature)?.[1]?.split(", ") ?? []),
  );
  const imported = parseSync(file, source)
    .module.staticImports.filter(({ entries }) => entries.some(({ localName }) => bases.has(localName.value)))
    .flatMap(({ moduleRequest }) => nodeDeclarations(read(join(dirname(file), moduleRequest.value))));
  return [...own, ...imported.filter(({ name }) => bases.has(name))];
}

/** Returns the named declarations, and those of `all` that they refer to. */
function withTheirTypes(names: readonly string[], all: readonly Declaration[]): Declaration[] {
  const found = new Set(all.filter(({ name }) => names.includes(name)));
  // A set also yields what is added while it is read.
  for (const { signature, fields, methods } of found) {
    const text = [signature, ...[...fields, ...methods].map((member) => member.signature)].join(" ");
    const words = new Set(text.match(/\b[A-Z]\w+/g));
    for (const each of all) if (words.has(each.name) && /^(?:interface|type) /.test(each.signature)) found.add(each);
  }
  return [...found];
}

export function nodeDeclarations(source: string): Declaration[] {
  const { program, comments } = parseSync("module.ts", source);
  const file = { source, comments };
  return program.body.flatMap((statement): Declaration[] => {
    const node = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
    const declared = (name: string | undefined, end: number, members: Members = []): Declaration[] => [
      {
        name: name ?? "",
        signature: textOf(file, { start: node?.start ?? 0, end }),
        doc: docBefore(file, statement),
        ...membersOf(file, members),
      },
    ];
    if (node?.type === "ClassDeclaration" || node?.type === "TSInterfaceDeclaration")
      return declared(node.id?.name, node.body.start, node.body.body);
    if (node?.type === "TSTypeAliasDeclaration") return declared(node.id.name, node.end);
    if (node?.type === "FunctionDeclaration") return declared(node.id?.name, node.body?.start ?? node.end);
    if (node?.type !== "VariableDeclaration") return [];
    return node.declarations.flatMap(({ id }) => (id.type === "Identifier" ? declared(id.name, id.end) : []));
  });
}

type Members = readonly (ClassElement | TSSignature)[];

interface File {
  readonly source: string;
  readonly comments: readonly Comment[];
}

function membersOf(file: File, members: Members): Pick<Declaration, "fields" | "methods"> {
  const [fields, methods]: [Member[], Member[]] = [[], []];
  for (const member of members.filter((each) => docBefore(file, each) !== "@internal")) {
    if (!("key" in member) || member.key.type === "PrivateIdentifier") continue;
    // Users call no constructor, and symbols have their standard meaning.
    if (member.computed || ("kind" in member && member.kind === "constructor")) continue;
    const own = { name: textOf(file, member.key), doc: docBefore(file, member) };
    if (member.type === "MethodDefinition" || member.type === "TSMethodSignature") {
      const end = ("value" in member && member.value.body?.start) || member.end;
      methods.push({ ...own, signature: textOf(file, { start: member.start, end }).replaceAll(/^ {2}/gm, "") });
      continue;
    }
    const annotated = "typeAnnotation" in member ? member.typeAnnotation?.typeAnnotation : undefined;
    const type: Node | null = annotated ?? ("value" in member ? member.value : null);
    const signature = type ? textOf(file, type) : "";
    if (member.optional)
      fields.push({ ...own, name: `${own.name}?`, signature: signature.replace(" | undefined", "") });
    else fields.push({ ...own, signature });
  }
  return { fields, methods };
}

function textOf({ source }: File, { start, end }: Span): string {
  return source.slice(start, end).trim().replace(/;$/, "");
}

function docBefore({ source, comments }: File, { start }: Span): string | undefined {
  const comment = comments.findLast(({ end }) => end <= start);
  if (comment?.type !== "Block" || !/^\n? *$/.test(source.slice(comment.end, start))) return undefined;
  return comment.value
    .replaceAll(/^ *\* ?/gm, "")
    .replaceAll(/^@example\n?/gm, "")
    .trim();
}
