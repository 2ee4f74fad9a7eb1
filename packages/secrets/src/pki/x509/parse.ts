/** Parses the certificates and CSRs of clients. The parser imports the library, so it is loaded on demand. */
import { LogicalError } from "@strongroom/logical";
import { pemBlocks } from "../../common/pem.ts";
import { invalid } from "./invalid.ts";
import { MAX_CERTIFICATE_BYTES } from "./library.ts";
import type { ParsedCertificate, ParsedCsr } from "./parser.ts";

export type { ParsedCertificate, ParsedCsr };

let parser: typeof import("./parser.ts") | undefined;

/** Does not verify the signature. Throws `LogicalError`. */
export async function parseCertificate(der: Uint8Array): Promise<ParsedCertificate> {
  parser ??= await import("./parser.ts");
  return parseWith(parser.readCertificate, der, "certificate");
}

/** Verifies the signature, which proves that the client has the private key. Throws `LogicalError`. */
export async function parseCsr(der: Uint8Array): Promise<ParsedCsr> {
  parser ??= await import("./parser.ts");
  return parseWith(parser.readCsr, der, "certificate request");
}

/** The first PEM block in the request's field `name`. Throws `LogicalError`. */
export function derOfField(name: string, pem: string | undefined): Uint8Array {
  const [block] = pemBlocks(pem ?? "");
  if (block === undefined) throw invalid(`${name} contains no PEM data`);
  return block.der;
}

function parseWith<T>(read: (der: Uint8Array) => T, der: Uint8Array, noun: string): T {
  if (der.length > MAX_CERTIFICATE_BYTES) throw invalid(`the ${noun} is larger than 64 KiB`);
  try {
    return read(der);
  } catch (cause) {
    if (cause instanceof LogicalError) throw cause;
    throw new LogicalError("invalid_request", `the ${noun} could not be parsed`, { cause });
  }
}
