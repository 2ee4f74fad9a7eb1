/** The last step of all issuance: an issuer signs a template, and the certificate is stored. */
import type { RequestContext } from "@strongroom/logical";
import { type CertificateTemplate, newSerial, type SignatureOptions, writeCertificate } from "@strongroom/x509";
import { type StoredCertificate, storeCertificate } from "../certificates/certificate-row.ts";
import { urlExtensions } from "../config/urls.ts";
import { chainOf, type Issuer, signerOf } from "../issuers/issuer-row.ts";
import { noteIssued } from "../revocation/rehearsal.ts";
import { checkChainLimits } from "./chain-limits.ts";
import type { GrantedValidity } from "./validity.ts";

export type SigningContext = Pick<
  RequestContext,
  "storage" | "presentMs" | "isRehearsal" | "mount" | "entropy" | "renderIdentity"
>;

export interface Template extends CertificateTemplate {
  readonly validity: GrantedValidity;
}

export interface Issued extends StoredCertificate, GrantedValidity {
  /** Begins with the issuer. */
  readonly chain: readonly Issuer[];
}

/** Signs a certificate, and stores it unless `no_store` is set. Throws `LogicalError` if the issuer cannot or may not sign it. */
export function certify(
  context: SigningContext,
  issuer: Issuer,
  template: Template,
  options: SignatureOptions & { readonly no_store?: boolean },
): Issued {
  const issued = signTemplate(context, issuer, template, options);
  if (options.no_store !== true) storeCertificate(context.storage, issued);
  return issued;
}

/** Signs like `certify`, but does not store the certificate. */
export function signTemplate(
  context: SigningContext,
  issuer: Issuer,
  template: Template,
  options: SignatureOptions,
): Issued {
  const { storage, entropy } = context;
  const signer = signerOf(storage, issuer, "issuing-certificates", options);
  // The chain is read before the certificate is stored: a transaction that has written bypasses the cache of decoded rows.
  const chain = chainOf(storage, issuer);
  checkChainLimits(storage, chain, template);
  const serial = newSerial(entropy);
  const der = writeCertificate(
    serial,
    { ...template, extensions: [...urlExtensions(storage, issuer), ...template.extensions] },
    signer,
  );
  const { notBeforeMs, notAfterMs, warnings } = template.validity;
  noteIssued(context, { serial, authority: issuer.authority, notAfterMs });
  return { serial, der, authority: issuer.authority, notBeforeMs, notAfterMs, warnings, chain };
}
