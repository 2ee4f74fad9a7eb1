/**
 * Makes the program's chunks take Node's modules from `process.getBuiltinModule`. An import reads all lazy properties of such a
 * module, and so loads parts of Node that nothing here uses, in every thread: streams and `readline` for `node:fs`, for example.
 */
import { isBuiltin } from "node:module";
import type { Plugin } from "rolldown";

/** The bundler writes each import on a line of its own. */
const NAMED_IMPORT = /^import \{ ([^{}\n]+) \} from "([^"\n]+)";$/gm;

export function directBuiltins(): Plugin {
  return {
    name: "direct-builtins",
    renderChunk: (code) => code.replace(NAMED_IMPORT, withoutImport),
  };
}

function withoutImport(statement: string, names: string, specifier: string): string {
  if (!isBuiltin(specifier)) return statement;
  return `const { ${names.replaceAll(" as ", ": ")} } = process.getBuiltinModule("${specifier}");`;
}
