/**
 * The cluster's side of a join that the key services vouch for. It keeps no state: all nodes derive the same secret for
 * ten minutes, so the two requests of a node may reach different members. Clients without credentials cause at most one
 * encryption in that time, unless a key service fails.
 */
import { timingSafeEqual } from "node:crypto";
import { type Entropy, type SecretBytes, utf8 } from "@strongroom/runtime";
import { sealTo } from "../ceremony/sealed-message.ts";
import { CeremonyRefusedError } from "../errors.ts";
import { encodeFields, u32Bytes } from "../fields.ts";
import type { KeyServices } from "../key-services/key-services.ts";
import { PUBLIC_KEY_BYTES } from "../raw-keys.ts";
import {
  admissionContext,
  admissionMac,
  answerMac,
  type JoinAdmission,
  type JoinAnswer,
  type JoinChallenge,
} from "./join-messages.ts";

const PERIOD_MS = 600_000;
/** After a failure of a key service, which may be the only one that the joining node can use. */
const RETRY_MS = 10_000;

export interface JoinVoucherParts {
  readonly keyServices: KeyServices;
  /** A secret of 32 bytes that every unsealed node derives alike. Throws on a sealed one. */
  readonly deriveSecret: (label: Uint8Array) => Uint8Array;
  readonly createJoinToken: (nodeName: string) => Promise<SecretBytes>;
  /** Returns the log time of the cluster, in milliseconds. */
  readonly logTimeMs: () => number;
  readonly entropy: Entropy;
}

export class JoinVoucher {
  readonly #parts: JoinVoucherParts;
  #challenge: { readonly value: Promise<JoinChallenge>; readonly period: number; untilMs: number } | undefined;

  constructor(parts: JoinVoucherParts) {
    this.#parts = parts;
  }

  /**
   * Returns the challenge for a joining node. Throws `CeremonyRefusedError` without key services, and `KeyServiceError`
   * if all fail.
   */
  challenge(): Promise<JoinChallenge> {
    const nowMs = this.#parts.logTimeMs();
    const period = Math.floor(nowMs / PERIOD_MS);
    const secret = this.#secretOf(period);
    const known = this.#challenge;
    if (known !== undefined && known.period === period && nowMs < known.untilMs) return known.value;
    const made = { value: this.#encrypt(period, secret), period, untilMs: (period + 1) * PERIOD_MS };
    const retrySoon = (): void => {
      made.untilMs = nowMs + RETRY_MS;
    };
    made.value.then(({ sealedSecrets }) => {
      if (sealedSecrets.length < this.#parts.keyServices.enabled.length) retrySoon();
    }, retrySoon);
    this.#challenge = made;
    return made.value;
  }

  /**
   * Admits a joining node. Throws `CeremonyRefusedError` unless the answer proves that the node can use the key
   * services.
   */
  async admit({ period, name, publicKey, mac }: JoinAnswer): Promise<JoinAdmission> {
    const age = Math.floor(this.#parts.logTimeMs() / PERIOD_MS) - period;
    const secret = this.#secretOf(period);
    const expected = answerMac(secret, { period, name, publicKey });
    const isProof = mac.length === expected.length && timingSafeEqual(mac, expected);
    if (!isProof || (age !== 0 && age !== 1) || publicKey.length !== PUBLIC_KEY_BYTES)
      throw new CeremonyRefusedError("the node did not prove that it can use the cluster's key services");
    using token = await this.#parts.createJoinToken(name);
    const message = {
      recipientPublicKey: publicKey,
      context: admissionContext(publicKey),
      plaintext: token.expose(),
    };
    const sealedToken = sealTo(message, this.#parts.entropy);
    return { sealedToken, mac: admissionMac(secret, publicKey, sealedToken) };
  }

  async #encrypt(period: number, secret: Uint8Array): Promise<JoinChallenge> {
    const sealedSecrets = await this.#parts.keyServices.encryptByAny(secret);
    if (sealedSecrets.length > 0) return { period, sealedSecrets };
    throw new CeremonyRefusedError(
      "this cluster has no key service that could vouch for a node; create a join token for it",
    );
  }

  #secretOf(period: number): Uint8Array {
    return this.#parts.deriveSecret(encodeFields([utf8("strongroom join secret v1"), u32Bytes(period)]));
  }
}
