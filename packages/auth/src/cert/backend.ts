/** The cert auth method: clients log in with the certificate of their TLS connection. */
import {
  type Backend,
  type BackendFactory,
  defineBackend,
  type HeldLogin,
  type PrepareContext,
  refused,
} from "@strongroom/logical";
import { movedRoleLogin, renewedBy, roleHooks } from "../common/login-roles.ts";
import { withSamePolicies } from "../common/token-settings.ts";
import { admit, presentedChain } from "./admission.ts";
import { CRL_REFRESH } from "./crl-fetch.ts";
import { CRLS } from "./crl-row.ts";
import { OcspClient } from "./ocsp-client.ts";
import { pathCerts } from "./path-certs.ts";
import { pathConfig, readConfig } from "./path-config.ts";
import { pathCrls } from "./path-crls.ts";
import { identityOf, pathLogin } from "./path-login.ts";
import { checkRemembered } from "./revocation.ts";
import { ROLES, trustedCertificates } from "./role-row.ts";

export const certFactory: BackendFactory = { type: "cert", category: "auth", create, authorities: trustedCertificates };

const OTHER_CLIENT = "client identity during renewal not matching client identity used during login";

function create(): Backend {
  const ocsp = new OcspClient();
  return defineBackend({
    type: "cert",
    title: "TLS certificates",
    help: 'The "cert" method lets clients log in with a TLS client certificate.',
    paths: [
      pathConfig,
      ROLES.listPath("certs", { paged: true }),
      pathCerts,
      CRLS.listPath("crls", { paged: true }),
      pathCrls,
      pathLogin(ocsp),
    ],
    prepareRenewal: (context, login) => checkBinding(context, ocsp, login),
    ...roleHooks(ROLES, "certs/", ({ metadata }) => metadata.get("cert_name")),
    importedLogin(_storage, { metadata }) {
      const name = metadata.get("cert_name")?.toLowerCase() ?? "";
      return movedRoleLogin("certs/", name, () => ({ name }));
    },
    renewLogin({ storage }, login) {
      const name = login.internal["name"] as string;
      return withSamePolicies(login, renewedBy(name, ROLES.read(storage, name)?.token, login));
    },
    roleOfLogin: (_storage, body) => body.get("name")?.asString()?.toLowerCase() || undefined,
    jobs: [CRL_REFRESH],
  });
}

/** A renewal needs the very certificate that logged in (CVE-2026-39388), which its role must still admit. */
async function checkBinding(context: PrepareContext, ocsp: OcspClient, login: HeldLogin): Promise<void> {
  if (readConfig(context.storage).disable_binding) return await checkRemembered(context, login);
  const { clientCertificates, internal, metadata } = login;
  const presented = presentedChain(clientCertificates);
  const { name, fingerprint } = internal;
  if (fingerprint !== undefined && presented[0].x509.fingerprint256 !== fingerprint) throw refused(OTHER_CLIENT);
  await admit(context, ocsp, presented, [name as string]);
  if (fingerprint !== undefined) return;
  // A login that a move has brought has no fingerprint. Its metadata names the certificate.
  if (identityOf(presented[0]).some(([key, value]) => value !== (metadata.get(key) ?? ""))) throw refused(OTHER_CLIENT);
}
