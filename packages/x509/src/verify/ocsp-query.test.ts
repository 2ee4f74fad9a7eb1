import { present } from "@strongroom/runtime";
import { beforeAll, describe, expect, it } from "vitest";
import { MALFORMED_REQUEST } from "../ocsp.ts";
import { loadLibrary } from "../parse.ts";
import { CA, type Issued, newCertificate, newOcspRequest, newOcspResponse } from "../testing/documents.ts";
import { ocspRequest, readOcspResponse } from "./ocsp-query.ts";
import { PeerCertificate } from "./peer-certificate.ts";

const NOW_MS = Date.UTC(2030, 0);
const RESPONDER = ["extendedKeyUsage=OCSPSigning"];
const peer = ({ x509 }: Issued) => present(PeerCertificate.parse(x509.raw), "the certificate is valid");
const issue = (by: Issued | undefined, extensions: string[], fromMs = NOW_MS) =>
  newCertificate(`/CN=${extensions.length}${by === undefined}`, { by, extensions, fromMs });
const [root, other] = [issue(undefined, [CA]), issue(undefined, [CA])];
const leaf = issue(root, []);
const question = { certificate: peer(leaf), issuer: peer(root), trusted: [] };

function read(signer: Issued, more = {}, trusted: Issued[] = []) {
  const response = newOcspResponse(ocspRequest(question), { signer, good: [leaf], fromMs: NOW_MS, ...more });
  return readOcspResponse(response, { ...question, trusted: trusted.map(peer) }, NOW_MS);
}

beforeAll(loadLibrary);

describe("an OCSP response", () => {
  it("gives the status and its times", () => {
    expect(Buffer.from(ocspRequest(question))).toEqual(newOcspRequest(root.cert, [leaf.cert]));
    expect(read(root)).toEqual({ isRevoked: false, thisUpdateMs: NOW_MS, nextUpdateMs: NOW_MS + 3_600_000 });
    expect(read(root, { revoked: [leaf], minutes: Infinity })).toEqual({ isRevoked: true, thisUpdateMs: NOW_MS });
    expect(() => read(root, { good: [] })).toThrow("no status of this certificate");
    expect(() => readOcspResponse(MALFORMED_REQUEST, question, NOW_MS)).toThrow("refused the request");
  });

  it("needs the signature of the issuer, a trusted certificate, or a valid responder of either", () => {
    for (const signer of [issue(root, RESPONDER), other, issue(other, RESPONDER)])
      expect(read(signer, {}, [other]).isRevoked).toBe(false);
    const notYetValid = issue(root, RESPONDER, NOW_MS + 1000);
    for (const signer of [
      other,
      issue(other, RESPONDER),
      notYetValid,
      leaf,
      issue(root, ["extendedKeyUsage=clientAuth"]),
    ])
      expect(() => read(signer)).toThrow("not signed by the issuer or its responder");
  });
});
