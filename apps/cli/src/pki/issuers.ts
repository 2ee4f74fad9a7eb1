/** Reads issuers from the server, and decides whether one signed another. */
import { X509Certificate } from "node:crypto";
import { LocalError } from "../errors.ts";
import type { ServerApi } from "../http/server-api.ts";
import { keyIdsMatch } from "./certificate.ts";

export interface Issuer {
  readonly path: string;
  readonly name: string;
  /** Empty if the mount does not have the key. */
  readonly keyId: string;
  readonly certificate: X509Certificate;
  readonly chain: readonly X509Certificate[];
}

export type Relation = Readonly<Record<`${"subject" | "path" | "trust" | "key_id" | "signature"}_match`, boolean>>;

export async function readData(api: ServerApi, path: string): Promise<Readonly<Record<string, unknown>>> {
  return (await api.call({ method: "GET", path, preflight: true })).json?.data ?? {};
}

/** A `limit` of 0 lists all. */
export async function listNames(api: ServerApi, path: string, limit = 0): Promise<readonly string[]> {
  const { json } = await api.call(
    { method: "GET", path, query: { list: "true", limit: String(limit) }, preflight: true },
    [404],
  );
  return (json?.data?.["keys"] ?? []) as string[];
}

/** Reads the issuer at `path`. Throws `LocalError` if `path` has no certificate. */
export async function readIssuer(api: ServerApi, path: string): Promise<Issuer> {
  const { certificate, ca_chain, issuer_name = "", key_id = "" } = await readData(api, path);
  if (typeof certificate !== "string" || !certificate.startsWith("-----BEGIN CERTIFICATE-----")) {
    throw new LocalError(`${path} is not an issuer. Give a path such as pki/issuer/default.`);
  }
  const chain = Array.isArray(ca_chain) ? ca_chain.map((pem: string) => new X509Certificate(pem)) : [];
  return {
    path,
    name: issuer_name as string,
    keyId: key_id as string,
    certificate: new X509Certificate(certificate),
    chain,
  };
}

export async function issuersOf(api: ServerApi, mount: string): Promise<Issuer[]> {
  return Promise.all((await listNames(api, `${mount}/issuers`)).map((id) => readIssuer(api, `${mount}/issuer/${id}`)));
}

export function hasSigned(parent: X509Certificate, child: X509Certificate): boolean {
  return parent.ca && child.issuer === parent.subject && child.verify(parent.publicKey);
}

export async function relationOf(
  { certificate: parent }: Issuer,
  { certificate: child, chain }: Issuer,
  nowMs: number,
): Promise<Relation> {
  const isValid = (one: X509Certificate): boolean =>
    one.validFromDate.getTime() <= nowMs && nowMs <= one.validToDate.getTime();
  const trusted = new Set([parent].filter(isValid));
  for (const above of trusted) {
    for (const below of [child, ...chain]) if (isValid(below) && hasSigned(above, below)) trusted.add(below);
  }
  return {
    subject_match: child.issuer === parent.subject,
    path_match: chain.some(({ raw }) => raw.equals(parent.raw)),
    trust_match: trusted.has(child),
    key_id_match: keyIdsMatch(parent, child),
    signature_match: child.verify(parent.publicKey),
  };
}
