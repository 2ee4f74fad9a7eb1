/** Finds the role that admits a client's certificate, at a login and again at each renewal. */

import { type ClientCertificates, type PrepareContext, refused } from "@strongroom/logical";
import type { PresentMs } from "@strongroom/runtime";
import { type Chain, findChain, loadLibrary, PeerCertificate } from "@strongroom/x509";
import { X509Error } from "@strongroom/x509/pem";
import { LRUCache } from "lru-cache";
import { checkExtensions, meetsConstraints } from "./constraints.ts";
import type { OcspClient } from "./ocsp-client.ts";
import { type ChainLink, isRevoked, linkOf, REVOKED } from "./revocation.ts";
import { type CertRole, ROLES, trustedBy } from "./role-row.ts";

export interface Admission {
  readonly name: string;
  readonly role: CertRole;
  readonly certificate: PeerCertificate;
  readonly chain: readonly ChainLink[];
}

const INVALID = "invalid certificate or no client certificate supplied";
const UNTRUSTED = "no CA that the role trusts has signed the certificate; a client must also send its intermediate CAs";
const MAX_RECENT = 128;
const MAX_RECENT_BYTES = 8192;

/** The certificates of the last logins by their bytes, because parsing is most of a login's work. */
const recent = new LRUCache<string, PeerCertificate>({ max: MAX_RECENT });

/** Returns the client's certificates. Throws `LogicalError` if the client has shown no certificate. */
export function presentedChain(certificates: ClientCertificates | undefined): Chain {
  const [leaf, ...rest] = (certificates?.() ?? []).map(parseRecent);
  if (leaf === undefined) throw refused(`${INVALID}: the connection has no readable client certificate`);
  return [leaf, ...rest.filter((certificate) => certificate !== undefined)];
}

/** The first of the roles `names` that admits the certificate. Throws `LogicalError` if there is none. */
export async function admit(
  context: PrepareContext,
  ocsp: OcspClient,
  presented: Chain,
  names: readonly string[],
): Promise<Admission> {
  const { storage, presentMs } = context;
  const [certificate] = presented;
  await loadLibrary();
  const trusting: CertRole[] = [];
  let reason = UNTRUSTED;
  for (const name of names) {
    await storage.pacer.step();
    const role = ROLES.read(storage, name);
    const chain = role && chainFor(role, presented, presentMs());
    if (typeof chain === "string") reason = chain;
    if (role === undefined || typeof chain !== "object") continue;
    trusting.push(role);
    if (!meetsConstraints(certificate, role)) continue;
    const shown = chain.map((each) => ({ ...linkOf(each), der: each.x509.raw }));
    if ((await isRevoked(context, shown)) || (role.ocsp_enabled && (await ocsp.isRevoked(context, role, chain)))) {
      throw refused(REVOKED);
    }
    return { name, role, certificate, chain: chain.map(linkOf) };
  }
  for (const role of trusting) checkExtensions(role);
  throw refused(trusting[0] ? "failed to match all constraints for this login certificate" : `${INVALID}: ${reason}`);
}

/** A malformed extension is a reason like any other, so that it does not stop the search among the other roles. */
function chainFor(role: CertRole, presented: Chain, presentMs: PresentMs): Chain | string | undefined {
  try {
    return findChain(presented, trustedBy(role), presentMs);
  } catch (error) {
    if (error instanceof X509Error) return error.message;
    throw error;
  }
}

function parseRecent(der: Uint8Array): PeerCertificate | undefined {
  if (der.length > MAX_RECENT_BYTES) return PeerCertificate.parse(der);
  const key = Buffer.from(der).toString("latin1");
  const certificate = recent.get(key) ?? PeerCertificate.parse(Uint8Array.from(der));
  if (certificate !== undefined) recent.set(key, certificate);
  return certificate;
}
