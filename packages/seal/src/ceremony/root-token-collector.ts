/**
 * The collector's side of generating a root token: enough shares of the present seal approve it, then this node creates
 * the token and encodes it for the one who started the ceremony. The custodians see only the encoded token.
 */
import { Alarm, equalBytes, type SecretBytes, trimEnd } from "@strongroom/runtime";
import { encryptToPgpKey } from "../pgp.ts";
import type { CeremonyJournal, JournalEntry } from "./ceremony-journal.ts";
import { beginCeremony, begunReply, CeremonyMembers, type ShareCeremony } from "./ceremony-members.ts";
import { type CeremonyReply, type GivenShare, refused, type TokenEncoding } from "./ceremony-messages.ts";
import type { CeremonyParts } from "./ceremony-parts.ts";

interface RootGeneration extends ShareCeremony {
  readonly encoding: TokenEncoding;
  readonly entry: JournalEntry;
}

export class RootTokenCollector {
  readonly #parts: CeremonyParts;
  readonly #members: CeremonyMembers;
  readonly #journal: CeremonyJournal;
  readonly #expiry: Alarm;
  #current: RootGeneration | undefined;

  constructor(parts: CeremonyParts, journal: CeremonyJournal) {
    this.#parts = parts;
    this.#members = new CeremonyMembers(parts);
    this.#journal = journal;
    this.#expiry = new Alarm(parts, () => this.#live());
  }

  begin(encoding: TokenEncoding): CeremonyReply {
    if (this.#live() !== undefined) return refused("root-generation-under-way");
    if (!this.#parts.isOpen()) return refused("sealed");
    const begun = beginCeremony(this.#parts);
    if (begun === undefined) return refused("not-initialized");
    const settings = encoding.type === "pgp" ? { pgpFingerprints: [encoding.key.fingerprint] } : {};
    const labels = this.#parts.custodianLabels();
    const entry = this.#journal.open("generate-root", { ceremony: begun.approval, labels }, settings);
    this.#current = { ...begun, encoding, entry };
    this.#expiry.set(begun.approval.expiresAtMs);
    this.#parts.logger.info("the generation of a root token was started");
    return { type: "views", views: [entry.view] };
  }

  cancel(): CeremonyReply {
    const current = this.#live();
    if (current === undefined) return refused("no-such-ceremony");
    current.entry.end("cancelled");
    this.close();
    this.#parts.logger.info("the generation of a root token was cancelled");
    return { type: "done" };
  }

  shareKey(): CeremonyReply {
    const current = this.#live();
    return current === undefined ? refused("no-such-ceremony") : begunReply(current);
  }

  /** Takes a share that was given to this node. */
  async takeOwn(nonce: Uint8Array, share: Uint8Array): Promise<CeremonyReply> {
    const current = this.#live();
    if (current === undefined || !equalBytes(current.nonce, nonce)) return refused("no-such-ceremony");
    return this.#take(current, share);
  }

  /** Takes a share that was given to another member. */
  async takeFrom(caller: number, given: GivenShare): Promise<CeremonyReply> {
    const current = this.#live();
    if (current === undefined || !equalBytes(current.nonce, given.nonce)) return refused("no-such-ceremony");
    return this.#members.receive(current, caller, given, (share) => this.#take(current, share));
  }

  /** Wipes the shares and the one-time password. Idempotent. */
  close(): void {
    this.#expiry.set(undefined);
    const current = this.#current;
    this.#current = undefined;
    if (current === undefined) return;
    current.entry.end("interrupted");
    current.approval.close();
    wipe(current.encoding);
  }

  async #take(current: RootGeneration, share: Uint8Array): Promise<CeremonyReply> {
    const { approval, entry } = current;
    const result = approval.offer(share, this.#parts.clock.monotonicMs());
    switch (result.type) {
      case "invalid-share":
      case "wrong-share":
        entry.wrongShare();
        return refused(result.type);
      case "closed":
      case "surplus":
        return refused("no-such-ceremony");
      case "duplicate":
        break;
      case "accepted":
        this.#expiry.set(approval.expiresAtMs);
        entry.given(result.index);
        if (result.ready) return this.#complete(current);
        break;
    }
    return { type: "views", views: [entry.view] };
  }

  async #complete(current: RootGeneration): Promise<CeremonyReply> {
    const { approval, entry, encoding } = current;
    const { keyWrap, logger } = this.#parts;
    // From here on another generation can start.
    this.#expiry.set(undefined);
    this.#current = undefined;
    let token: SecretBytes | undefined;
    try {
      await approval.approve(keyWrap);
      token = await this.#parts.createRootToken();
      entry.end("complete", { encodedToken: await encodeToken(token, encoding) });
      logger.info("a root token was generated");
      return { type: "views", views: [entry.view] };
    } catch (error) {
      entry.end("failed");
      logger.error("the generation of a root token failed", { cause: String(error) });
      return refused("root-generation-failed");
    } finally {
      token?.wipe();
      wipe(encoding);
    }
  }

  /** The running generation, unless it has expired or the seal has changed since. */
  #live(): RootGeneration | undefined {
    const current = this.#current;
    if (current === undefined) return undefined;
    const record = this.#parts.sealRecord();
    const stale = record === undefined || !equalBytes(record, current.recordBytes) || !this.#parts.isOpen();
    if (!stale && !current.approval.isClosed(this.#parts.clock.monotonicMs())) return current;
    current.entry.end(stale ? "interrupted" : "expired");
    this.close();
    return undefined;
  }
}

/** As Vault's commands decode it: base64 of the message, or without padding of the token XOR the password. */
async function encodeToken(token: SecretBytes, encoding: TokenEncoding): Promise<string> {
  const plain = token.expose();
  if (encoding.type === "pgp") {
    return Buffer.from(await encryptToPgpKey(encoding.key.bytes, plain)).toString("base64");
  }
  const combined = Buffer.from(plain.map((byte, i) => byte ^ (encoding.otp[i] as number)));
  return trimEnd(combined.toString("base64"), "=");
}

function wipe(encoding: TokenEncoding): void {
  if (encoding.type === "otp") encoding.otp.fill(0);
}
