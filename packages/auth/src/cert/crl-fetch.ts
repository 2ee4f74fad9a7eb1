/** Loads revocation lists from their URLs: when the operator names one, and then regularly on the leader. */
import { isDeepStrictEqual } from "node:util";
import {
  boundedWait,
  type EngineTransactions,
  flatMapPaced,
  type JobKind,
  type PrepareContext,
  refused,
} from "@strongroom/logical";
import { sendHttp } from "@strongroom/logical/http";
import { isSignedBy, type PeerCertificate } from "@strongroom/x509";
import { CRLS, type CrlRow } from "./crl-row.ts";
import { MAX_CRL_BYTES, parseCrl } from "./crl-text.ts";
import { certificatesOf, ROLES } from "./role-row.ts";

const REFRESH_EVERY_MS = 5 * 60_000;

/** The CAs of all roles. */
export async function authoritiesOf(storage: PrepareContext["storage"]): Promise<readonly PeerCertificate[]> {
  const certificates = await flatMapPaced(storage.pacer, await ROLES.all(storage), ([, role]) => certificatesOf(role));
  return certificates.filter(({ x509 }) => x509.ca);
}

/** Lists usually come without TLS, so their issuer among `authorities` must have signed them. Throws `LogicalError`. */
export async function fetchCrl(
  url: string,
  authorities: readonly PeerCertificate[],
  signal: AbortSignal | undefined,
): Promise<CrlRow> {
  const { status, body } = await sendHttp({
    method: "GET",
    url,
    maxResponseBytes: MAX_CRL_BYTES,
    ...boundedWait(signal),
  });
  if (status !== 200) throw refused(`${new URL(url).origin}: the CRL was answered with status ${status}`);
  const { crl, der } = parseCrl(body);
  if (!authorities.some(({ subjectName, publicKey }) => subjectName === crl.issuerName && isSignedBy(der, publicKey))) {
    throw refused(
      `${new URL(url).origin}: the CRL is not signed by the CA of any role; add its issuer to a role first`,
    );
  }
  return { ...crl, url };
}

/** A list that cannot be loaded stays as it is. */
export const CRL_REFRESH: JobKind = {
  rows: CRLS.folder,
  onlyReads: true,
  subject: (_storage, name) => ({ paths: [`crls/${name}`] }),
  plan(storage, name) {
    const url = CRLS.read(storage, name)?.url ?? "";
    return url === "" ? undefined : { dueMs: 0, lane: new URL(url).origin };
  },
  async run(work, name) {
    await refresh(work, name);
    return work.nowMs() + REFRESH_EVERY_MS;
  },
};

async function refresh(work: EngineTransactions, name: string): Promise<void> {
  const url = await work.read((storage) => CRLS.read(storage, name)?.url ?? "");
  if (url === "") return;
  const fetched = await fetchCrl(url, await work.read(authoritiesOf), work.signal);
  await work.write((storage) => {
    const held = CRLS.read(storage, name);
    if (held?.url !== url || isDeepStrictEqual(held, fetched)) return;
    // Each would undo revocations.
    if (fetched.issuerName !== held.issuerName || fetched.scope !== held.scope || fetched.issuedMs < held.issuedMs) {
      throw refused(`the URL of the CRL ${name} returns an older list, or that of another issuer or scope`);
    }
    CRLS.write(storage, name, fetched);
  });
}
