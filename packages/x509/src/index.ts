/** X.509: certificates, requests, CRLs and OCSP. PEM is in `@strongroom/x509/pem`, which loads none of this. */
export {
  type AltNames,
  addressBytes,
  asciiName,
  canonicalName,
  exactAddressBytes,
  isHostname,
  NO_NAMES,
  type OtherName,
  parseOtherName,
} from "./alt-names.ts";
export { ABSENT, checkOid, DER_TAG, EXPLICIT, IMPLICIT, NULL, octets } from "./asn1.ts";
export {
  type CaSigner,
  type CertificateParts,
  type CertificateTemplate,
  caSignerOf,
  certificatePem,
  extensionsOf,
  isIssuedBy,
  keyIdsOf,
  makesCa,
  partsOf,
  signedRequest,
  type Validity,
  writeCertificate,
  writeCsr,
} from "./certificate.ts";
export { CRL_LABEL, type CrlEntry, type CrlTemplate, crlEntry, readCrl, revokedMsOf, writeCrl } from "./crl.ts";
export type { ParsedCsr } from "./csr-reader.ts";
export {
  altNames,
  authorityAccess,
  caConstraints,
  distributionPoints,
  EXTENSION,
  type Extension,
  type ExtensionList,
  extendedKeyUsage,
  keyUsage,
  leafConstraints,
} from "./extensions.ts";
export {
  checkStrength,
  generateEcKey,
  generateEd25519Key,
  generateRsaKey,
  isPrivateKeyOf,
  KEY_TYPES,
  type KeyPair,
  type KeySpec,
  type KeyType,
  keyHashOf,
  keySpecOf,
  type PublicKey,
  pkcs8Of,
  privateKeyOf,
  publicKeyOf,
  publicObjectOf,
} from "./key-pair.ts";
export { KEY_USAGE, PURPOSE_NAMES, purposesOf, USAGE_NAMES, unknownUsages, usageMask } from "./key-usage.ts";
export { nameConstraints, uselessConstraints } from "./name-constraints.ts";
export {
  type CertificateId,
  type CertificateStatus,
  MALFORMED_REQUEST,
  type OcspRequest,
  readOcspRequest,
  UNAUTHORIZED,
  writeOcspResponse,
} from "./ocsp.ts";
export { loadLibrary, parseCertificate, parseCsr } from "./parse.ts";
export type { ParsedCertificate, PathRules } from "./parser.ts";
export { type Policy, policiesExtension } from "./policies.ts";
export { newSerial, parseSerial, plainHex, requireSerial, withColons } from "./serial.ts";
export {
  algorithmFor,
  algorithmNamed,
  isSignatureBits,
  isSignedBy,
  type SignatureOptions,
  type Signer,
} from "./signature.ts";
export { commonNameSubject, encodeSubject, isEmptySubject } from "./subject.ts";
export { type Chain, findChain } from "./verify/chain.ts";
export { type OcspAnswer, type OcspQuestion, ocspRequest, readOcspResponse } from "./verify/ocsp-query.ts";
export { PeerCertificate } from "./verify/peer-certificate.ts";
export { constrainedNames, forbiddenName } from "./verify/permitted-names.ts";
export { type NameRules, nameRulesOf, subjectText, type TypedName } from "./verify/typed-names.ts";
