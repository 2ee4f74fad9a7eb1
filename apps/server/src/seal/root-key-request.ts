/**
 * How a sealed node gets the root key from an unsealed member: it sends an ephemeral key that its identity key has
 * signed, and the root key is encrypted to that. `purpose` keeps the requests of different methods apart.
 */
import { type NodeIdentity, verifyIdentitySignature } from "@strongroom/cluster";
import { ByteWriter, concatBytes, type Entropy, type SecretBytes, utf8 } from "@strongroom/runtime";
import { createEphemeralKey, openSealed, sealTo } from "@strongroom/seal";

const PUBLIC_KEY_BYTES = 32;
const SIGNATURE_BYTES_MAX = 128;

interface Requester {
  readonly purpose: string;
  readonly nodeId: number;
}

export interface RootKeyRequest {
  readonly payload: Uint8Array;
  /** Decrypts the reply; the caller wipes the bytes. */
  open(reply: Uint8Array): Uint8Array;
}

export function createRootKeyRequest(
  { purpose, nodeId }: Requester,
  identity: Pick<NodeIdentity, "sign">,
  entropy: Entropy,
): RootKeyRequest {
  const key = createEphemeralKey(entropy);
  const message = signedMessage({ purpose, nodeId }, key.publicKey);
  return {
    payload: concatBytes([key.publicKey, identity.sign(message)]),
    open: (sealed) => openSealed({ recipient: key, context: message, sealed }),
  };
}

/** The key that the node has signed; undefined if `payload` is malformed or has another signature. */
export function verifyRootKeyRequest(
  { purpose, nodeId, identityPublicKey }: Requester & { readonly identityPublicKey: Uint8Array },
  payload: Uint8Array,
): Uint8Array | undefined {
  if (payload.length < PUBLIC_KEY_BYTES || payload.length > PUBLIC_KEY_BYTES + SIGNATURE_BYTES_MAX) return undefined;
  const publicKey = payload.subarray(0, PUBLIC_KEY_BYTES);
  const signature = payload.subarray(PUBLIC_KEY_BYTES);
  const message = signedMessage({ purpose, nodeId }, publicKey);
  return verifyIdentitySignature(identityPublicKey, message, signature) ? publicKey : undefined;
}

/** Wipes `rootKey`. */
export function sealRootKey(
  requester: Requester,
  { publicKey, rootKey }: { readonly publicKey: Uint8Array; readonly rootKey: SecretBytes },
  entropy: Entropy,
): Uint8Array {
  try {
    const context = signedMessage(requester, publicKey);
    return sealTo({ recipientPublicKey: publicKey, context, plaintext: rootKey.expose() }, entropy);
  } finally {
    rootKey.wipe();
  }
}

function signedMessage({ purpose, nodeId }: Requester, publicKey: Uint8Array): Uint8Array {
  return new ByteWriter(96).bytes(utf8(purpose)).u64(nodeId).raw(publicKey).finish();
}
