import { TransitService } from "@strongroom/proto";
import type { Session } from "../session/session.ts";
import type { CallOptions } from "../types.ts";
import { bytes, uint32 } from "./arguments.ts";

/** Bytes, or a string that is encoded as UTF-8. */
type Input = string | Uint8Array;

/** The options of every call with a transit key. */
interface KeyOptions extends CallOptions {
  /** The version for a new ciphertext, signature or HMAC. Default: the latest. */
  readonly keyVersion?: number;
}

/** The options of an encryption or a decryption. */
export interface CipherOptions extends KeyOptions {
  /** Required for a derived key. */
  readonly context?: Input;
  /** Authenticated but not encrypted. Decryption needs the same data. */
  readonly associatedData?: Input;
}

/** The options of an HMAC. */
interface HashOptions extends KeyOptions {
  /** Default: `sha2-256`. */
  readonly hashAlgorithm?: string;
}

/** The options of a signature or its verification. */
export interface SignatureOptions extends HashOptions {
  /** Required for a derived key. */
  readonly context?: Input;
  /** The padding for RSA keys. Default: `pss`. */
  readonly signatureAlgorithm?: "pss" | "pkcs1v15";
  /** The encoding of the signature for ECDSA keys. Default: `asn1`. */
  readonly marshalingAlgorithm?: "asn1" | "jws";
  /** The input is already a hash. */
  readonly prehashed?: boolean;
}

/** Encryption and signatures with the keys of one transit mount. */
export class Transit {
  readonly #session: Session;
  readonly #mount: string;

  /** @internal */
  constructor(session: Session, mount: string) {
    this.#session = session;
    this.#mount = mount;
  }

  /** Returns a ciphertext such as `vault:v1:…`. */
  async encrypt(key: string, plaintext: Input, options: CipherOptions = {}): Promise<string> {
    const request = { ...this.#key(key, options), ...cipherFields(options), plaintext: bytes(plaintext, "plaintext") };
    return (await this.#session.call(TransitService.method.encrypt, request, options)).ciphertext;
  }

  /** Returns the data of a ciphertext. */
  async decrypt(key: string, ciphertext: string, options: CipherOptions = {}): Promise<Uint8Array> {
    const request = { mount: this.#mount, key, ...cipherFields(options), ciphertext };
    return (await this.#session.call(TransitService.method.decrypt, request, options)).plaintext;
  }

  /** Encrypts a ciphertext's data with the latest version of the key, without revealing it. */
  async rewrap(key: string, ciphertext: string, options: CipherOptions = {}): Promise<string> {
    const request = { ...this.#key(key, options), ...cipherFields(options), ciphertext };
    return (await this.#session.call(TransitService.method.rewrap, request, options)).ciphertext;
  }

  /** Returns a signature such as `vault:v1:…`. */
  async sign(key: string, input: Input, options: SignatureOptions = {}): Promise<string> {
    const request = { ...this.#key(key, options), ...signatureFields(input, options) };
    return (await this.#session.call(TransitService.method.sign, request, options)).signature;
  }

  /** Returns an HMAC such as `vault:v1:…`. */
  async hmac(key: string, input: Input, options: HashOptions = {}): Promise<string> {
    const { hashAlgorithm = "" } = options;
    const request = { ...this.#key(key, options), input: bytes(input, "input"), hashAlgorithm };
    return (await this.#session.call(TransitService.method.hmac, request, options)).hmac;
  }

  /** True if the signature or HMAC belongs to `input`. */
  async verify(
    key: string,
    input: Input,
    options: SignatureOptions & ({ readonly signature: string } | { readonly hmac: string }),
  ): Promise<boolean> {
    const proof =
      "signature" in options
        ? ({ case: "signature", value: options.signature } as const)
        : ({ case: "hmac", value: options.hmac } as const);
    const request = { mount: this.#mount, key, ...signatureFields(input, options), proof };
    return (await this.#session.call(TransitService.method.verify, request, options)).valid;
  }

  #key(key: string, { keyVersion }: KeyOptions): { mount: string; key: string; keyVersion: number } {
    return { mount: this.#mount, key, keyVersion: uint32(keyVersion, "keyVersion") };
  }
}

function cipherFields({
  context = "",
  associatedData = "",
}: CipherOptions): Record<"context" | "associatedData", Uint8Array> {
  return { context: bytes(context, "context"), associatedData: bytes(associatedData, "associatedData") };
}

function signatureFields(
  input: Input,
  options: SignatureOptions,
): { input: Uint8Array; options: SignatureOptions & { context: Uint8Array } } {
  return { input: bytes(input, "input"), options: { ...options, context: bytes(options.context ?? "", "context") } };
}
