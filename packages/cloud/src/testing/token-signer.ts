/** The keys with which the test servers sign JWTs. */
import { createHash, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { nodeClock } from "@strongroom/runtime/node";
import { algorithmFor, commonNameSubject, generateEcKey, privateKeyOf, writeCertificate } from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";

const signers = new Map<string, TokenSigner>();

export class TokenSigner {
  readonly id: string;
  readonly publicKey: KeyObject;
  readonly #privateKey: KeyObject;

  private constructor(name: string) {
    this.id = createHash("sha1").update(name).digest("hex");
    const pair = generateKeyPairSync("rsa", { modulusLength: 2048 });
    [this.publicKey, this.#privateKey] = [pair.publicKey, pair.privateKey];
  }

  /** A key is slow to make, so all servers of a process share the one of a name. */
  static named(name: string): TokenSigner {
    const signer = signers.get(name) ?? new TokenSigner(name);
    signers.set(name, signer);
    return signer;
  }

  sign(claims: object): string {
    const signed = [{ alg: "RS256", typ: "JWT", kid: this.id }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    return `${signed}.${sign("sha256", Buffer.from(signed), this.#privateKey).toString("base64url")}`;
  }

  jwk(): object {
    return { ...this.publicKey.export({ format: "jwk" }), use: "sig", kid: this.id };
  }
}

/** Returns the claims `iat` and `exp` of a token that is issued now. */
export function validFor(seconds: number): { readonly iat: number; readonly exp: number } {
  const iat = Math.floor(nodeClock.wallMs() / 1000);
  return { iat, exp: iat + seconds };
}

/** Returns a certificate that only carries the public key, in PEM. */
export function certificateOf(publicKey: KeyObject): string {
  const [issuer, subject] = [generateEcKey(256), commonNameSubject("signer")];
  const spki = publicKey.export({ type: "spki", format: "der" });
  const template = { subject, spki, validity: { notBeforeMs: 0, notAfterMs: Date.UTC(2100, 0) }, extensions: [] };
  const key = privateKeyOf(issuer.secret);
  const signer = { key, algorithm: algorithmFor(issuer), subject, keyIdentifier: Uint8Array.of(1) };
  return toPem("CERTIFICATE", writeCertificate("01", template, signer));
}
