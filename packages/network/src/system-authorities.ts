/** The certificate authorities that a connection trusts when none is configured. */

import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import { getCACertificates } from "node:tls";
import { SYSTEM } from "@strongroom/os";
import { orUndefined } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { plainPem, usablePem } from "@strongroom/x509/pem";

export interface Authorities {
  readonly certificates: readonly string[];
  /** Changes when the certificates do. */
  readonly digest: string;
}

/** The bundles of Debian and Alpine, Red Hat, SUSE, and the BSDs. */
const BUNDLES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
];
const DIRECTORIES = ["/etc/ssl/certs", "/etc/pki/tls/certs"];
const RELOAD_MS = 60_000;

let loaded: (Authorities & { readonly source: string; readonly atMs: number }) | undefined;

/**
 * Returns the system's authorities, where `SSL_CERT_FILE` and `SSL_CERT_DIR` replace the usual places, together with
 * Node's, which serve an image without any. Node could read the system's too, but only once in the life of a process.
 */
export function systemAuthorities(): Authorities {
  const { SSL_CERT_FILE: file = "", SSL_CERT_DIR: directories = "" } = process.env;
  const [source, atMs] = [`${file}\0${directories}`, nodeClock.monotonicMs()];
  if (loaded?.source === source && atMs - loaded.atMs < RELOAD_MS) return loaded;
  // On Windows these paths would lie on the current drive, where any user can create them.
  const [bundles, folders] = SYSTEM === "windows" ? [[], []] : [BUNDLES, DIRECTORIES];
  const paths = [
    ...(file ? [file] : bundles),
    ...(directories ? directories.split(delimiter) : folders).flatMap(filesIn),
  ];
  const stored = file ? [] : storedAuthorities();
  // Files with trust settings are left out, as in Go.
  const blocks = [...getCACertificates("default"), ...stored, ...paths.map(textOf)].flatMap((text) =>
    usablePem(text, ["certificate"]),
  );
  const certificates = [
    ...new Set(blocks.filter(({ label }) => label === "CERTIFICATE").map((one) => plainPem([one]))),
  ];
  loaded = { certificates, digest: createHash("sha256").update(certificates.join("")).digest("hex"), source, atMs };
  return loaded;
}

/** macOS keeps the authorities that a user has added in its keychains, and Windows in its certificate stores. */
function storedAuthorities(): readonly string[] {
  return SYSTEM === "linux" ? [] : getCACertificates("system");
}

function filesIn(directory: string): readonly string[] {
  return orUndefined(() => readdirSync(directory).map((name) => join(directory, name))) ?? [];
}

/** A file that cannot be read adds no authority, as in OpenSSL and Go. */
function textOf(path: string): string {
  return orUndefined(() => (statSync(path).isFile() ? readFileSync(path, "latin1") : "")) ?? "";
}
