/** The X.509 library. A thread loads it with its first request to a pki mount. */
import type { OperationDefinition, PathDefinition } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { invalid } from "./invalid.ts";

export type Schemas = typeof import("./schemas.ts");

/** Of a certificate or CSR in DER. */
export const MAX_CERTIFICATE_BYTES = 65_536;
/** The library takes about 20 µs for an item. */
const MAX_ITEMS = 4096;

let schemas: Schemas | undefined;

export async function loadLibrary(): Promise<void> {
  schemas ??= await import("./schemas.ts");
}

/** The DER of the structure that `describe` returns. */
export function build(describe: (x509: Schemas) => object): Uint8Array {
  const x509 = present(schemas, "the X.509 library is loaded before a handler runs");
  return x509.serialize(describe(x509));
}

/** For a client's list, before it is built. Throws `LogicalError`. */
export function checkCount(noun: string, { length }: readonly unknown[]): void {
  if (length > MAX_ITEMS) throw invalid(`a certificate has at most ${MAX_ITEMS} ${noun}`);
}

/** For a client's names, before they are built: each new length costs a layout. Throws `LogicalError`. */
export function checkNames(names: readonly string[]): void {
  let characters = 0;
  for (const { length } of names) characters += length;
  if (characters > MAX_CERTIFICATE_BYTES) throw invalid("the names would make the certificate larger than 64 KiB");
}

/** The path with handlers that wait for the library. */
export function withLibrary(path: PathDefinition): PathDefinition {
  const waiting = (operation: OperationDefinition): OperationDefinition => ({
    ...operation,
    handler: (...call) =>
      schemas === undefined ? loadLibrary().then(() => operation.handler(...call)) : operation.handler(...call),
  });
  const operations = Object.entries(path.operations).map(([name, operation]) => [name, waiting(operation)] as const);
  return { ...path, operations: Object.fromEntries(operations) };
}
