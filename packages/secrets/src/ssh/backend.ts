/** Certificates and one-time passwords for SSH. The API is that of Vault's ssh engine. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { IRREVOCABLE_JOB, irrevocableHooks } from "../common/irrevocable.ts";
import { deleteOtp, type LeasedOtp, MOVED_OTPS } from "./otp-row.ts";
import { pathConfigCa } from "./path-config-ca.ts";
import { pathConfigIssuers } from "./path-config-issuers.ts";
import { pathCreds } from "./path-creds.ts";
import { pathIssue } from "./path-issue.ts";
import { pathIssuer } from "./path-issuer.ts";
import { issuerImportPaths, pathIssuerList } from "./path-issuers.ts";
import { pathLookup } from "./path-lookup.ts";
import { publicKeyPaths } from "./path-public-key.ts";
import { pathRoleList, pathRoles } from "./path-roles.ts";
import { pathSign } from "./path-sign.ts";
import { pathTidy } from "./path-tidy.ts";
import { pathVerify } from "./path-verify.ts";
import { pathZeroAddress } from "./path-zero-address.ts";

export const sshFactory: BackendFactory = { type: "ssh", category: "secret", create: (): Backend => backend };

const backend: Backend = defineBackend({
  type: "ssh",
  title: "SSH certificates",
  help: "This backend signs SSH keys for users and hosts, and issues one-time passwords for hosts.",
  paths: [
    pathConfigCa,
    pathZeroAddress,
    pathConfigIssuers,
    pathIssuerList,
    ...issuerImportPaths,
    pathIssuer,
    ...publicKeyPaths,
    pathRoleList,
    pathRoles,
    pathSign,
    pathIssue,
    pathCreds,
    pathLookup,
    pathVerify,
    pathTidy,
  ],
  irrevocable: irrevocableHooks({
    noun: "SSH certificate",
    idNoun: "serial",
    remedy: "let the hosts refuse it with RevokedKeys",
  }),
  jobs: [IRREVOCABLE_JOB],
  importedLeases: MOVED_OTPS,
  forget(storage, { internal }) {
    const { otp } = internal as LeasedOtp;
    deleteOtp(storage, otp);
  },
});
