/** Puts together the certificate of an earlier run from the files that hold its parts. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import type { Certificate, JsonObject } from "@strongroom/delivery";
import { orUndefined } from "@strongroom/runtime";
import { usablePem } from "@strongroom/x509/pem";
import { readInput } from "./host-functions.ts";
import { certificatesIn, keysIn } from "./pem-blocks.ts";

interface Wanted {
  readonly parameters: JsonObject;
  /** Whether a template prints the issuer or the chain, which must then be on disk too. */
  readonly needsIssuer: boolean;
}

/**
 * Returns the one certificate in the files that has the requested names and whose key is there too. Returns `undefined`
 * if a part is missing or damaged, for example after a crash between two files. The reader judges its lifetime.
 */
export async function findCertificate(
  paths: readonly string[],
  { parameters, needsIssuer }: Wanted,
): Promise<Certificate | undefined> {
  const contents = await Promise.all(paths.map((path) => readInput(path).catch(() => "")));
  const text = contents.join("\n");
  const all = [...new Set(certificatesIn(text))].flatMap((pem) => orUndefined(() => [new X509Certificate(pem)]) ?? []);
  const [leaf, ...others] = all.filter((certificate) => !certificate.ca && hasNames(certificate, parameters));
  if (leaf === undefined || others.length > 0) return undefined;
  const privateKey = keysIn(text).find((pem) => orUndefined(() => leaf.checkPrivateKey(createPrivateKey(pem))));
  const { csr } = parameters;
  if (typeof csr === "string" ? !isForRequest(leaf, csr) : privateKey === undefined) return undefined;
  const caChain = chainOf(leaf, all).map(String);
  if (needsIssuer && caChain.length === 0) return undefined;
  return { certificate: String(leaf), privateKey, issuingCa: caChain[0], caChain };
}

/** Tells whether the certificate has exactly the names of the request, so that a changed template gets a new one. */
function hasNames(certificate: X509Certificate, parameters: JsonObject): boolean {
  const listed = (field: string): string[] => {
    const value = parameters[field];
    return typeof value === "string"
      ? value
          .split(",")
          .map((name) => name.trim())
          .filter((name) => name !== "")
      : [];
  };
  const { common_name: commonName, csr } = parameters;
  const subject = certificate.toLegacyObject().subject?.CN;
  if (typeof commonName === "string" && subject !== commonName) return false;
  // A signed request brings names of its own.
  if (csr !== undefined) return true;
  const names = (certificate.subjectAltName ?? "")
    .split(", ")
    .map((entry) => /^(?:DNS|email|URI):(.*)/.exec(entry)?.[1]);
  const present = new Set(names.flatMap((name) => name?.toLowerCase() ?? []));
  const wanted = new Set([...listed("alt_names"), ...listed("uri_sans")].map((name) => name.toLowerCase()));
  for (const set of [present, wanted]) set.delete(String(subject).toLowerCase());
  const addresses = new Set(listed("ip_sans"));
  return (
    present.size === wanted.size &&
    [...wanted].every((name) => present.has(name)) &&
    addresses.size === (certificate.subjectAltName?.match(/IP Address:/g)?.length ?? 0) &&
    [...addresses].every((address) => orUndefined(() => certificate.checkIP(address)) !== undefined)
  );
}

function isForRequest(certificate: X509Certificate, csr: string): boolean {
  const publicKey = certificate.publicKey.export({ type: "spki", format: "der" });
  return usablePem(csr, ["request"]).some(({ der }) => Buffer.from(der).includes(publicKey));
}

/** Returns the issuer first, and then the authorities above it. */
function chainOf(leaf: X509Certificate, all: readonly X509Certificate[]): X509Certificate[] {
  const chain = [leaf];
  for (const member of chain) {
    chain.push(
      ...all.filter((other) => !chain.includes(other) && member.checkIssued(other) && member.verify(other.publicKey)),
    );
  }
  return chain.slice(1);
}
