/** Divides a module into the parts that a test can depend on separately. Types, comments and layout belong to none. */

import { type Node, type ParseResult, parseSync } from "oxc-parser";
import { digestOf } from "../repository.ts";

/** A piece of code, without the functions inside it. */
export interface Part {
  readonly digest: string;
  /** The declarations and links that it mentions. */
  readonly names: readonly string[];
}

export interface Outline {
  /** The specifiers of the modules that it loads, at once or on use. */
  readonly imports: readonly string[];
  /** The names that other modules declare. The name `*` means a whole module, and an empty specifier this one. */
  readonly links: readonly (readonly [name: string, specifier: string, theirName: string])[];
  readonly declarations: readonly (readonly [name: string, part: Part])[];
  /** The statements at the top level that declare no single name. */
  readonly effects: readonly Part[];
  /** The functions in the order of their bodies. */
  readonly functions: readonly Part[];
}

const IGNORED_KEYS = new Set(
  "start end typeAnnotation returnType typeParameters typeArguments superTypeArguments implements readonly".split(" "),
);
const FUNCTIONS = new Set(["FunctionDeclaration", "FunctionExpression", "ArrowFunctionExpression"]);

export function outline(file: string, text: string): Outline {
  const { program, module } = parseSync(file, text);
  const links = linksOf(module, text);
  const statements = program.body
    .flatMap<Node>((node) => (node.type === "ExportNamedDeclaration" ? (node.declaration ?? []) : node))
    .flatMap<Node>((node) => (node.type === "VariableDeclaration" ? node.declarations : node))
    .filter(({ type }) => !type.startsWith("TS") && type !== "ImportDeclaration");
  const divider = new Divider(new Set([...links.map(([name]) => name), ...statements.map(nameOf)]));
  const parts = statements.map((node) => [nameOf(node), divider.part(node, "")] as const);
  const loaded = module.staticImports.filter(({ start }) => !text.startsWith("import type ", start));
  return {
    imports: [
      ...new Set([...loaded.map(({ moduleRequest }) => moduleRequest.value), ...links.map(([, from]) => from)]),
    ],
    links,
    declarations: parts.filter(([name]) => name !== ""),
    effects: parts.filter(([name]) => name === "").map(([, part]) => part),
    functions: divider.functions.sort((a, b) => a.start - b.start).map(({ part }) => part),
  };
}

function linksOf(module: ParseResult["module"], text: string): Outline["links"] {
  const imported = module.staticImports.flatMap(({ moduleRequest, entries }) =>
    entries
      .filter(({ isType }) => !isType)
      .map(({ localName, importName }) => [localName.value, moduleRequest.value, importName.name ?? "*"] as const),
  );
  const exported = module.staticExports
    .flatMap(({ entries }) => entries)
    .filter(({ isType, exportName, localName }) => !isType && exportName.name !== localName.name)
    .map(
      ({ exportName, moduleRequest, importName, localName }) =>
        [exportName.name ?? "", moduleRequest?.value ?? "", importName.name ?? localName.name ?? "*"] as const,
    );
  const onUse = module.dynamicImports.map(({ moduleRequest: { start, end } }) => text.slice(start + 1, end - 1));
  return [...imported, ...exported, ...onUse.map((specifier) => [specifier, specifier, "*"] as const)];
}

function nameOf(node: Node): string {
  const { id, key } = node as { id?: { name?: string }; key?: { name?: string } };
  return (id ?? key)?.name ?? "";
}

class Divider {
  readonly functions: { start: number; part: Part }[] = [];
  readonly #topLevel: ReadonlySet<string>;
  readonly #counts = new Map<string, number>();

  constructor(topLevel: ReadonlySet<string>) {
    this.#topLevel = topLevel;
  }

  /** `place` holds the names around the code, so that equal functions in different places differ. */
  part(code: unknown, place: string): Part {
    const names = new Set<string>();
    const digest = digestOf(place + this.#spell(code, place, names));
    return { digest, names: [...names].filter((name) => name !== "" && this.#topLevel.has(name)) };
  }

  #spell(value: unknown, outer: string, names: Set<string>): string {
    if (typeof value !== "object" || value === null) return `${String(value)},`;
    if (Array.isArray(value)) return `[${value.map((item) => this.#spell(item, outer, names)).join("")}]`;
    const node = value as Node;
    const place = nameOf(node) === "" ? outer : `${outer}.${nameOf(node)}`;
    if (FUNCTIONS.has(node.type)) return this.#function(node, place);
    if (node.type === "Identifier" || node.type === "JSXIdentifier") names.add(node.name);
    if (node.type === "ImportExpression" && node.source.type === "Literal") names.add(String(node.source.value));
    let text = "";
    for (const key in node) if (!IGNORED_KEYS.has(key)) text += this.#spell(Reflect.get(node, key), place, names);
    // A private method matters only to its callers. A public one may override another, or be an optional hook.
    return node.type === "MethodDefinition" && node.key.type === "PrivateIdentifier" ? "" : `(${text})`;
  }

  #function(node: Node, place: string): string {
    const { async, generator, params, body } = node as Node & { type: "ArrowFunctionExpression" };
    const count = (this.#counts.get(place) ?? 0) + 1;
    this.#counts.set(place, count);
    const part = this.part([async, generator, params, body], `${place}#${count}`);
    this.functions.push({ start: body.start, part });
    return "function,";
  }
}
