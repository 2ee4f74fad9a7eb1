/** The keys that verify tokens, as an operator gives them: public keys and certificates in PEM. */
import { createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import { readPemField } from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";
import { plainPem, usablePem } from "@strongroom/x509/pem";

const KINDS = ["public key", "certificate"] as const;

/**
 * True if each block is a key, and each text has one. Throws `LogicalError` for a block of another kind, such as a
 * private key, which a read of the configuration would show.
 */
export function arePublicKeys(field: string, texts: readonly string[]): boolean {
  const lists = texts.map((text) => readPemField(`error parsing public key in ${field}`, text, KINDS));
  // A list is split at commas, also at those of the text around its blocks.
  const hasComments = texts.some(
    (text, i) => lists[i]?.length !== 0 && !(text.trim().startsWith("-----") && text.trim().endsWith("-----")),
  );
  return lists.every(
    (blocks) =>
      (hasComments || blocks.length > 0) &&
      blocks.every((block) => orUndefined(() => createPublicKey(plainPem([block]))) !== undefined),
  );
}

/** Skips what is no key. The CAs in the chain of a certificate do not count: they must not be able to sign tokens. */
export function parsePublicKeys(text: string): readonly KeyObject[] {
  const blocks = usablePem(text, KINDS);
  const pems = (kind: string): string[] => blocks.filter((block) => block.kind === kind).map((one) => plainPem([one]));
  const certificates = pems("certificate").flatMap((pem) => orUndefined(() => new X509Certificate(pem)) ?? []);
  const issuers = new Set(certificates.filter(({ issuer, subject }) => issuer !== subject).map(({ issuer }) => issuer));
  const signers = certificates.filter(({ subject }, i) => i === 0 || !issuers.has(subject));
  return [...pems("public key"), ...signers.map(String)].flatMap(
    (pem) => orUndefined(() => createPublicKey(pem)) ?? [],
  );
}
