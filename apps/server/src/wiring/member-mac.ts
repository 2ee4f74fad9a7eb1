/** A sealed member can call the others too, and may be in the wrong hands. Only an unsealed one can compute this MAC. */
import { createHmac, hkdfSync, timingSafeEqual } from "node:crypto";
import { type Barrier, SealedError } from "@strongroom/barrier";
import { concatBytes } from "@strongroom/runtime";

const MAC_BYTES = 32;

type Keys = Pick<Barrier, "sealed" | "auditKey">;

export class MemberMac {
  readonly #barrier: Keys;
  readonly #salt: string;

  /** Each method of the control plane has a key of its own. */
  constructor(barrier: Keys, method: string) {
    this.#barrier = barrier;
    this.#salt = `strongroom ${method} 1`;
  }

  /** Returns the MAC and the body. It covers the sender's id, so that a member cannot repeat what it has received. Throws `SealedError`. */
  sign(sender: number, body: Uint8Array): Uint8Array {
    return concatBytes([this.#mac(sender, body), body]);
  }

  /** Returns the body, or undefined if an unsealed `sender` has not signed it. Throws `SealedError`. */
  verify(sender: number | undefined, payload: Uint8Array): Uint8Array | undefined {
    const body = payload.subarray(MAC_BYTES);
    const expected = this.#mac(sender ?? 0, body);
    return body.length > 0 && timingSafeEqual(payload.subarray(0, MAC_BYTES), expected) ? body : undefined;
  }

  #mac(sender: number, body: Uint8Array): Uint8Array {
    if (this.#barrier.sealed) throw new SealedError();
    // The audit key itself would not do: `sys/audit-hash` computes HMACs with it for clients.
    const auditKey = this.#barrier.auditKey();
    const key = new Uint8Array(hkdfSync("sha256", auditKey.expose(), this.#salt, "", MAC_BYTES));
    const mac = createHmac("sha256", key).update(`${sender}\n`).update(body).digest();
    auditKey.wipe();
    key.fill(0);
    return mac;
  }
}
