/** Messages between the server and the process that has loaded the library of an HSM. */
import type { KeyServiceProblem } from "../../errors.ts";
import type { EncryptedBytes } from "../key-service.ts";

export interface Pkcs11Settings {
  /** Path of the library. */
  readonly lib: string;
  /** Number of the slot; undefined if the token's label identifies it. */
  readonly slot: bigint | undefined;
  readonly tokenLabel: string | undefined;
  readonly pin: string;
  /** Undefined if the kind of the key decides. */
  readonly mechanism: Pkcs11Mechanism | undefined;
  readonly oaepHash: OaepHash;
}

export const PKCS11_MECHANISMS = { CKM_AES_GCM: 0x1087n, CKM_RSA_PKCS_OAEP: 0x9n } as const;
export type Pkcs11Mechanism = keyof typeof PKCS11_MECHANISMS;

export const OAEP_HASHES = ["sha1", "sha224", "sha256", "sha384", "sha512"] as const;
export type OaepHash = (typeof OAEP_HASHES)[number];

/** `keyId` is `id=HEX`, `label=TEXT`, or both with a comma between them. */
export type Pkcs11Request = { readonly id: number; readonly settings: Pkcs11Settings } & (
  | { readonly type: "encrypt"; readonly keyId: string; readonly plaintext: Uint8Array }
  | ({ readonly type: "decrypt" } & EncryptedBytes)
);

export type Pkcs11Reply = { readonly id: number } & (
  | { readonly type: "done"; readonly result: Uint8Array }
  | { readonly type: "failed"; readonly problem: KeyServiceProblem; readonly message: string }
);
