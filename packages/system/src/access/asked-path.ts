/** The path in a question about access: one path, a folder or a pattern, and the namespaces whose policies can reach it. */
import { isWithin, type Namespace } from "@strongroom/core/common";
import type { NamespaceTree } from "@strongroom/core/namespaces";
import { invalid } from "@strongroom/logical";
import { commonPath, parsePattern } from "@strongroom/policy";
import { type AskedOperation, operationOf, pathOf } from "./policy-body.ts";

export const FURTHER_QUESTIONS_MAX = 16;

export interface Asked {
  /** A folder is a pattern that ends in `*`, unless the folder itself is listed. */
  readonly path: string;
  readonly isPattern: boolean;
  readonly operation: AskedOperation;
}

/** A namespace with holders, and the asked path as its policies name it. */
export interface Home {
  readonly namespace: Namespace;
  readonly path: string;
}

/** Throws `LogicalError`. */
export function askedOf(rawPath: string, rawOperation: string): Asked {
  const operation = operationOf(rawOperation);
  const path = pathOf(rawPath);
  if (path.slice(0, -1).includes("*") || /(?:^|\/)\+\*$/.test(path))
    throw invalid("as in a policy, * is a wildcard only at the end of a path, and + stands for one whole segment");
  const isPattern = path.endsWith("*") || path.split("/").includes("+");
  if (operation === "list" || operation === "scan")
    return { operation, isPattern, path: path.endsWith("/") || path.endsWith("*") ? path : `${path}/` };
  return path.endsWith("/") ? { operation, isPattern: true, path: `${path}*` } : { operation, isPattern, path };
}

/** Parses texts such as `update secret/data/app/*`. Throws `LogicalError`. */
export function furtherQuestions(texts: readonly string[]): readonly Asked[] {
  if (texts.length > FURTHER_QUESTIONS_MAX)
    throw invalid(`a request can have at most ${FURTHER_QUESTIONS_MAX} further questions`);
  return texts.map((text) => {
    const space = text.indexOf(" ");
    if (space < 0) throw invalid("a further question is an operation, a space and a path");
    return askedOf(text.slice(space + 1), text.slice(0, space));
  });
}

/** Returns the namespace of the path, those above it up to `within`, and those below it that a pattern reaches into. */
export function homesOf(tree: NamespaceTree, within: Namespace, { path, isPattern }: Asked): Home[] {
  const { namespace } = tree.resolve(within, path);
  const homes: Home[] = [];
  for (let home: Namespace | undefined = namespace; home && isWithin(home, within); home = home.parent)
    homes.push({ namespace: home, path: path.slice(home.path.length - within.path.length) });
  const pattern = parsePattern(path);
  for (const below of isPattern ? tree.descendants(namespace) : []) {
    const prefix = below.path.slice(within.path.length);
    const common = commonPath(pattern, parsePattern(`${prefix}*`));
    if (common !== undefined) homes.push({ namespace: below, path: restOf(path, prefix) });
  }
  return homes;
}

/** Returns what a pattern that reaches into `prefix` matches below it. */
function restOf(pattern: string, prefix: string): string {
  return (
    pattern
      .split("/")
      .slice(prefix.split("/").length - 1)
      .join("/") || "*"
  );
}
