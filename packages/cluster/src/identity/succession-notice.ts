/**
 * The statement that a cluster was recovered from survivors, and that another one has taken its place. The old cluster's CA signs
 * it. So only an unsealed node with its keyring can make one, and each old node can verify it, even a sealed one.
 */
import { createPrivateKey, sign, verify, type X509Certificate } from "node:crypto";
import { ByteReader, ByteWriter, ShortInputError, utf8 } from "@strongroom/runtime";
import { type ClusterCa, clusterOfCa } from "./certificates.ts";

/** Returns the notice for the nodes of the CA's cluster. A list of notices is their concatenation. */
export function signSuccessionNotice(ca: ClusterCa, successorId: string): Uint8Array {
  const key = createPrivateKey({ key: Buffer.from(ca.privateKeyPkcs8), format: "der", type: "pkcs8" });
  const signature = sign("sha256", statementOf(ca.certificateDer, successorId), key);
  return new ByteWriter().bytes(utf8(successorId)).bytes(signature).finish();
}

/** Returns the ID of the cluster that succeeds that of the CA, if one of the notices proves it. The bytes may be anything. */
export function successorIn(notices: Uint8Array, ca: X509Certificate): string | undefined {
  const reader = new ByteReader(notices);
  try {
    while (reader.remaining > 0) {
      const [id, signature] = [Buffer.from(reader.bytes()).toString(), reader.bytes()];
      if (verify("sha256", statementOf(ca.raw, id), ca.publicKey, signature)) return id;
    }
  } catch (error) {
    if (!(error instanceof ShortInputError)) throw error;
  }
  return undefined;
}

/** No certificate begins with this text, so the signature has no other use. */
function statementOf(caCertificateDer: Uint8Array, successorId: string): Uint8Array {
  return utf8(`strongroom succession v1 ${clusterOfCa(caCertificateDer)} ${successorId}`);
}
