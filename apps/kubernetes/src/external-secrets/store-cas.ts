/** The authorities that the operator gives the controller for some servers, so that their stores need none. */

import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { parseHttpUrl } from "@strongroom/network/http";
import { decodeTextLoosely } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";

/** Returns the present content of a server's file in PEM, or "" if the server has none. Throws `SetupError`. */
export type StoreCas = (server: string) => string;

/** Takes entries `URL=FILE`. Throws `SetupError` if one is malformed, or if its file has no certificate. */
export function storeCasOf(entries: readonly string[]): StoreCas {
  const files = entries.map((entry) => {
    const at = entry.indexOf("=");
    const url = parseHttpUrl(entry.slice(0, Math.max(at, 0)));
    if (url?.protocol !== "https:") throw new SetupError("-store-ca must be an https URL, an equals sign and a file");
    const file = entry.slice(at + 1);
    read(file);
    return { origin: url.origin, file };
  });
  return (server) => {
    const wanted = parseHttpUrl(server)?.origin;
    return files.flatMap(({ origin, file }) => (origin === wanted ? read(file) : [])).join("\n");
  };
}

function read(file: string): string {
  try {
    const pem = decodeTextLoosely(readFileSync(file));
    void new X509Certificate(pem);
    return pem;
  } catch (cause) {
    throw new SetupError(`cannot read a certificate from ${file}, which -store-ca names`, { cause });
  }
}
