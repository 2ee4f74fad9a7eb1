/** Calls the functions of Windows for which Node has none of its own. */
import type { DynamicLibrary, FunctionDefinitions, WrappedFunctionsFromDefinitions } from "node:ffi";
import { SystemError } from "./name.ts";

type Ffi = typeof import("node:ffi");

let ffi: Ffi | undefined;
/** They stay open, because their functions end with them. */
const libraries = new Map<string, DynamicLibrary>();

/** Opens a library of the system. Throws `SystemError` in a Node that cannot call C. */
export function windowsLibrary<const T extends FunctionDefinitions>(
  name: "kernel32" | "advapi32",
  definitions: T,
): WrappedFunctionsFromDefinitions<T> {
  const library = libraries.getOrInsertComputed(name, () => loadFfi().dlopen(`${name}.dll`).lib);
  return library.getFunctions(definitions);
}

/** Returns a text as the functions whose names end in W take it. */
export function wideText(text: string): Buffer {
  return Buffer.from(`${text}\0`, "utf16le");
}

/** Throws `SystemError` in a Node that cannot call C. */
export function loadFfi(): Ffi {
  if (ffi !== undefined) return ffi;
  // Node's warning that the module is experimental would appear in the output of each command.
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = () => {};
  ffi = process.getBuiltinModule("node:ffi") as Ffi | undefined;
  process.emitWarning = emitWarning;
  if (ffi !== undefined) return ffi;
  throw new SystemError("On Windows, Strongroom needs the module node:ffi, which this Node lacks or has turned off.");
}
