/** The joining node's side: asks the members that its configuration names for a join token. */
import { timingSafeEqual } from "node:crypto";
import type { Json } from "@strongroom/network/provider";
import { asError, type Entropy, fromUtf8, type Timers, toBase64 } from "@strongroom/runtime";
import { createEphemeralKey, openSealed } from "../ceremony/sealed-message.ts";
import { KeyServiceError } from "../errors.ts";
import type { KeyServices } from "../key-services/key-services.ts";
import { admissionContext, admissionMac, answerMac, type JoinChallenge } from "./join-messages.ts";

/** A member to ask. Certificates and keys are PEM. */
export interface JoinLeader {
  /** URL of its API. */
  readonly apiAddress: string;
  /** Undefined: the certificate authorities of the system. */
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly serverName: string | undefined;
}

export interface JoinClientParts {
  readonly nodeName: string;
  readonly keyServices: KeyServices;
  readonly timers: Timers;
  readonly entropy: Entropy;
}

const TIMEOUT_MS = 30_000;
const PATH = "v1/sys/storage/raft/bootstrap";

/** The join token that `leader` creates for this node. Throws an error that says why there is none. */
export async function requestJoinToken(leader: JoinLeader, parts: JoinClientParts): Promise<string> {
  const { apiAddress, ...tls } = leader;
  const { keyServiceApi, post } = await import("@strongroom/cloud/tokens");
  const { objectOf, VAULT } = await import("@strongroom/network/provider");
  const api = keyServiceApi({ ...VAULT, name: apiAddress });
  const timeout = new AbortController();
  const cancel = parts.timers.after(TIMEOUT_MS, () => timeout.abort(new Error(`no answer in ${TIMEOUT_MS / 1000} s`)));
  const ask = async (step: string, body: object): Promise<Json> =>
    objectOf((await post(api, { url: `${apiAddress}/${PATH}/${step}`, body, tls }, timeout.signal))["data"]);
  try {
    return await join(ask, parts);
  } finally {
    cancel();
    api.close();
  }
}

async function join(
  ask: (step: string, body: object) => Promise<Json>,
  { nodeName: name, keyServices, entropy }: JoinClientParts,
): Promise<string> {
  const { period, sealedSecrets } = readChallenge(await ask("challenge", {}));
  using secret = await keyServices.decrypt(sealedSecrets);
  const recipient = createEphemeralKey(entropy);
  const { publicKey } = recipient;
  const mac = answerMac(secret.expose(), { period, name, publicKey });
  const admission = await ask("answer", { period, name, public_key: toBase64(publicKey), mac: toBase64(mac) });
  const sealed = bytes(admission["token"]);
  const expected = admissionMac(secret.expose(), publicKey, sealed);
  const given = bytes(admission["mac"]);
  if (given.length !== expected.length || !timingSafeEqual(given, expected))
    throw new KeyServiceError("denied", "the join token does not come from a cluster with this node's key services");
  return fromUtf8(openSealed({ recipient, context: admissionContext(publicKey), sealed }));
}

function readChallenge({ period, seals }: Json): JoinChallenge {
  try {
    const sealedSecrets = (seals as readonly Json[]).map((seal) => ({
      type: String(seal["type"]),
      name: String(seal["name"]),
      keyId: String(seal["key_id"]),
      ciphertext: bytes(seal["ciphertext"]),
    }));
    return { period: Number(period), sealedSecrets };
  } catch (thrown) {
    throw new KeyServiceError("denied", `the challenge cannot be read: ${asError(thrown).message}`);
  }
}

function bytes(text: unknown): Uint8Array {
  return Uint8Array.from(Buffer.from(String(text), "base64"));
}
