import type { KeyServiceKind } from "../key-service.ts";

export const pkcs11Kind: KeyServiceKind = {
  settings: {
    lib: {
      description:
        "The PKCS #11 library of the HSM's maker. It runs in a process of its own, which is replaced after each failure. One that exports only `C_GetFunctionList`, such as p11-kit's, needs the system's libffi, which the container image lacks.",
      required: true,
      seal: "VAULT_HSM_LIB",
    },
    slot: {
      description: "The slot, in decimal or with `0x` in hexadecimal. This or `token_label` is required.",
      seal: "VAULT_HSM_SLOT",
    },
    token_label: { description: "The label of the token.", seal: "VAULT_HSM_TOKEN_LABEL" },
    pin: {
      secret: true,
      description: "The user's PIN. A wrong one is tried only once, so that it does not lock the token.",
      required: true,
      seal: "VAULT_HSM_PIN",
    },
    key_label: {
      description: "The label of an existing key. This or `key_id` is required.",
      seal: "VAULT_HSM_KEY_LABEL",
    },
    key_id: { description: "The id of the key, in hexadecimal.", seal: "VAULT_HSM_KEY_ID" },
    mechanism: {
      description:
        "`CKM_AES_GCM` or `CKM_RSA_PKCS_OAEP`, also without `CKM_` or as a number; by default the one that fits the key. An HSM may draw the nonce of AES-GCM itself. If that has not 12 bytes, use an RSA key.",
      seal: "VAULT_HSM_MECHANISM",
    },
    rsa_oaep_hash: {
      description: "`sha256` (the default), `sha1`, `sha224`, `sha384` or `sha512`.",
      seal: "VAULT_HSM_RSA_OAEP_HASH",
    },
  },
  connect: async (parts) => {
    const { Pkcs11KeyService } = await import("./pkcs11-key-service.ts");
    return new Pkcs11KeyService(parts);
  },
};
