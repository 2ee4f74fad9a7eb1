/** Parses certificates and CSRs. A thread loads the parser of certificates when it first needs it. */
import { present } from "@strongroom/runtime";
import { type ParsedCsr, readCsr } from "./csr-reader.ts";
import { invalid, X509Error } from "./errors.ts";
import { loadSchemas } from "./library.ts";
import { MAX_CERTIFICATE_BYTES } from "./limits.ts";
import type { ParsedCertificate } from "./parser.ts";

type Parser = typeof import("./parser.ts");

let parser: Parser | undefined;

/** Loads the parser, for callers of `parse`. The writer needs no preparation. */
export async function loadLibrary(): Promise<void> {
  // Node refuses to require a module while it is being imported, so the schemas always come first.
  loadSchemas();
  parser ??= await import("./parser.ts");
}

/** Returns what `read` makes of `der`, whose `noun` names it in errors. Throws `X509Error`. */
export function parse<T>(noun: string, der: Uint8Array, read: (library: Parser) => T): T {
  const library = present(parser, "the X.509 library is loaded before it parses");
  return guarded(noun, der, () => read(library));
}

function guarded<T>(noun: string, der: Uint8Array, read: () => T): T {
  if (der.length > MAX_CERTIFICATE_BYTES) throw invalid(`the ${noun} is larger than 64 KiB`);
  try {
    return read();
  } catch (cause) {
    throw cause instanceof X509Error ? cause : new X509Error(`the ${noun} could not be parsed`, { cause });
  }
}

/** Does not verify the signature. Throws `X509Error`, also for a type of key that the writer does not support. */
export async function parseCertificate(der: Uint8Array): Promise<ParsedCertificate> {
  await loadLibrary();
  return parse("certificate", der, ({ readCertificate }) => readCertificate(der));
}

/** Verifies the signature, which proves that the client has the private key. Throws `X509Error`. */
export async function parseCsr(der: Uint8Array): Promise<ParsedCsr> {
  return guarded("certificate request", der, () => readCsr(der));
}
