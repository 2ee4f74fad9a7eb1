/** `revoke-cert` (RFC 8555 §7.6). */
import { X509Certificate } from "node:crypto";
import { LogicalError, type PathDefinition } from "@strongroom/logical";
import { readRevocation } from "../revocation/revocation-row.ts";
import { revokeCertificate } from "../revocation/revoke.ts";
import { parseCertificate } from "../x509/parse.ts";
import { type SignedCall, signed } from "./authentication.ts";
import { type AcmeReply, defineEndpoint } from "./endpoint.ts";
import { type Ownership, readOwnership } from "./issuance.ts";
import { isSameKey } from "./jws.ts";
import { ordersOf } from "./order-row.ts";
import { AcmeProblem } from "./problem.ts";

/** Those of RFC 5280 §5.3.1 that a subscriber can have. The CRL does not record them. */
const REASONS: readonly (number | undefined)[] = [0, 1, 3, 4, 5, 9];

export const revokePaths: readonly PathDefinition[] = defineEndpoint({
  pattern: "revoke-cert",
  summary: "Revoke a certificate that ACME has issued.",
  post: signed(revoke),
});

async function revoke(call: SignedCall): Promise<AcmeReply> {
  const { context, payload } = call;
  const reason = payload?.at("reason");
  if (reason?.isNull() === false && !REASONS.includes(reason.asInteger()))
    throw new AcmeProblem("badRevocationReason", `the reason must be one of ${REASONS.join(", ")}`);
  const der = Buffer.from(payload?.at("certificate")?.asString() ?? "", "base64url");
  const ownership = readOwnership(context.storage, der);
  if (ownership === undefined)
    throw new AcmeProblem("malformed", "the certificate has expired or was not issued through ACME", { status: 404 });
  if (!(await mayRevoke(call, der, ownership))) {
    throw new AcmeProblem(
      "unauthorized",
      "a revocation needs the certificate's account, its key, or authorizations for all its names",
    );
  }
  const { serial } = await parseCertificate(der);
  if (readRevocation(context.storage, serial) !== undefined)
    throw new AcmeProblem("alreadyRevoked", "the certificate is revoked already");
  await revokeCertificate(context, der).catch((error: unknown) => {
    throw error instanceof LogicalError ? new AcmeProblem("malformed", error.message) : error;
  });
  return {};
}

async function mayRevoke(
  { context, account, key }: SignedCall,
  der: Uint8Array,
  { accountId, names }: Ownership,
): Promise<boolean> {
  if (account === undefined) return isSameKey(new X509Certificate(der).publicKey, key);
  if (account.id === accountId) return true;
  const current = (await ordersOf(context.storage, account.id)).filter(({ expiresMs }) => expiresMs > context.nowMs);
  const valid = current.flatMap(({ authorizations }) => authorizations).filter(({ status }) => status === "valid");
  const proven = new Set(valid.map(({ identifier }) => identifier.value));
  return names.every((name) => proven.has(name));
}
