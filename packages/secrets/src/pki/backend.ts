/** A certificate authority for X.509. The API is that of Vault's pki engine. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { acmeJobs, acmePaths } from "./acme/index.ts";
import { celIssuePaths } from "./cel/path-issue.ts";
import { celRolePaths } from "./cel/path-roles.ts";
import { certPaths } from "./certificates/path-cert.ts";
import { certListPaths } from "./certificates/path-certs.ts";
import { pathImportCertificate } from "./certificates/path-import.ts";
import { configPaths } from "./config/path-config.ts";
import { issuePaths } from "./issuance/path-issue.ts";
import { signPaths } from "./issuance/path-sign.ts";
import { signVerbatimPaths } from "./issuance/path-sign-verbatim.ts";
import { authoritiesOf } from "./issuers/authorities.ts";
import { findIssuer } from "./issuers/issuer-row.ts";
import { caPaths } from "./issuers/path-ca.ts";
import { defaultPaths } from "./issuers/path-defaults.ts";
import { importPaths } from "./issuers/path-import.ts";
import { intermediatePaths } from "./issuers/path-intermediate.ts";
import { pathIssuer } from "./issuers/path-issuer.ts";
import { keyPaths } from "./issuers/path-keys.ts";
import { rootPaths } from "./issuers/path-root.ts";
import { signIntermediatePaths } from "./issuers/path-sign-intermediate.ts";
import { signSelfIssuedPaths } from "./issuers/path-sign-self-issued.ts";
import { CRL_ROTATION } from "./revocation/crl-rotation.ts";
import { crlPaths, pathAdvanceCrls } from "./revocation/path-crl.ts";
import { ocspPaths } from "./revocation/path-ocsp.ts";
import { revokePaths } from "./revocation/path-revoke.ts";
import { signCrlPaths } from "./revocation/path-sign-crl.ts";
import { REHEARSED_CERTIFICATES } from "./revocation/rehearsal.ts";
import { MOVED_CERTIFICATES, revokeLeased } from "./revocation/revoke.ts";
import { revoker } from "./revocation/revoker.ts";
import { SignedCrls } from "./revocation/signed-crls.ts";
import { rolePaths } from "./roles/path-roles.ts";
import { TIDY } from "./tidy/operation.ts";
import { tidyPaths } from "./tidy/path-tidy.ts";
import { withRefusals } from "./x509/with-refusals.ts";

const SHARED_PATHS = [
  ...rootPaths,
  ...intermediatePaths,
  ...importPaths,
  ...signIntermediatePaths,
  ...signSelfIssuedPaths,
  pathIssuer,
  ...caPaths,
  ...keyPaths,
  ...defaultPaths,
  ...configPaths,
  ...rolePaths,
  ...issuePaths,
  ...signPaths,
  ...signVerbatimPaths,
  ...celRolePaths,
  ...celIssuePaths,
  ...certPaths,
  ...certListPaths,
  pathImportCertificate,
  pathAdvanceCrls,
  ...revokePaths,
  ...signCrlPaths,
  ...ocspPaths,
  ...tidyPaths,
  ...acmePaths,
].map(withRefusals);

export const pkiFactory: BackendFactory = {
  type: "pki",
  category: "secret",
  create: createBackend,
  authorities: authoritiesOf,
  revoker,
};

function createBackend(): Backend {
  const crls = new SignedCrls();
  return defineBackend({
    type: "pki",
    title: "Certificates (PKI)",
    help: "This backend is a certificate authority: it issues and revokes X.509 certificates, and serves CRLs and OCSP.",
    paths: [...SHARED_PATHS, ...crlPaths(crls).map(withRefusals)],
    isMended: (storage, path) => Boolean(findIssuer(storage, /^issuer\/([^/]+)$/.exec(path)?.[1] ?? "/")?.keyId),
    missing: [
      {
        paths: ["unified-crl", "unified-ocsp", "issuer/+/unified-crl"],
        feature: "revocation across clusters",
        instead: "There is only one cluster, so crl and ocsp have all revocations.",
      },
      {
        paths: ["cmp", "est", "scep", "config/cmp", "config/est", "config/scep"],
        feature: "enrolment by CMPv2, EST and SCEP",
        instead: "Use ACME, or sign a CSR with a role.",
      },
      {
        paths: ["external-policy", "config/external-policy"],
        feature: "external policy services",
        instead: "Write the policy as a program at cel/roles.",
      },
    ],
    importedLeases: MOVED_CERTIFICATES,
    rehearsal: REHEARSED_CERTIFICATES,
    forget: revokeLeased,
    jobs: [CRL_ROTATION, TIDY, ...acmeJobs],
    release: () => crls.clear(),
  });
}
