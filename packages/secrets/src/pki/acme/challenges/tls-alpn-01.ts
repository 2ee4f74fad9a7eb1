/** A certificate with the hash of the key authorization, which the host presents for a protocol of its own (RFC 8737). */
import { hash } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:tls";
import { describeNetworkFailure } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { octets } from "../../x509/asn1.ts";
import { parseCertificate } from "../../x509/parse.ts";
import { AcmeProblem } from "../problem.ts";
import type { Attempt, Validator } from "./challenge.ts";
import { connectTo } from "./targets.ts";

const PROTOCOL = "acme-tls/1";
const ACME_IDENTIFIER = "1.3.6.1.5.5.7.1.31";

export const validateTlsAlpn: Validator = async ({ host, keyAuthorization }, attempt) => {
  const der = await connectTo(host, attempt, (address) => presentedCertificate({ host, address }, attempt));
  const { altNames, extensions } = await parseCertificate(der);
  if (Object.values(altNames).flat().length !== 1 || altNames.dns[0]?.toLowerCase() !== host) {
    throw new AcmeProblem("incorrectResponse", `the challenge's certificate must be for ${host} alone`);
  }
  const proof = extensions.find(({ id }) => id === ACME_IDENTIFIER);
  if (proof?.critical !== true || !equalBytes(proof.value, octets(hash("sha256", keyAuthorization, "buffer")))) {
    throw new AcmeProblem(
      "incorrectResponse",
      "the challenge's certificate lacks a critical acmeIdentifier with the expected value",
    );
  }
};

async function presentedCertificate(
  { host, address }: { readonly host: string; readonly address: string },
  { settings, signal }: Attempt,
): Promise<Uint8Array> {
  // The certificate is self-signed. The proof is its content.
  const socket = connect({
    host: address,
    port: settings.tls_alpn_challenge_port,
    servername: host,
    ALPNProtocols: [PROTOCOL],
    rejectUnauthorized: false,
  });
  // An error after the handshake or the deadline must not end the process.
  socket.on("error", () => undefined);
  try {
    await once(socket, "secureConnect", { signal }).catch((error: unknown) => {
      throw new AcmeProblem("connection", `${host}: ${describeNetworkFailure(signal.aborted ? signal.reason : error)}`);
    });
    const certificate = socket.getPeerX509Certificate();
    if (socket.alpnProtocol !== PROTOCOL || certificate === undefined)
      throw new AcmeProblem("tls", `${host} does not offer the protocol ${PROTOCOL}`);
    return certificate.raw;
  } finally {
    socket.destroy();
  }
}
