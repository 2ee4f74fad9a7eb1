import type { KeyServiceKind } from "../key-service.ts";

export const gcpckmsKind: KeyServiceKind = {
  settings: {
    project: { description: "The key's project.", required: true, shared: ["GOOGLE_PROJECT"] },
    region: { description: "The location of the key ring.", required: true, shared: ["GOOGLE_REGION"] },
    key_ring: { description: "The name of the key ring.", required: true, seal: "VAULT_GCPCKMS_SEAL_KEY_RING" },
    crypto_key: {
      description:
        "The name of the key. The account needs the role `roles/cloudkms.cryptoKeyEncrypterDecrypter` on it.",
      required: true,
      seal: "VAULT_GCPCKMS_SEAL_CRYPTO_KEY",
    },
    credentials: {
      file: true,
      description:
        "The file of a service account, a user, an impersonation or a federation. A federation takes its token from a file, a URL, AWS or a program (set `GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES=1`), but not from a certificate. The default is `GOOGLE_APPLICATION_CREDENTIALS`, or else the metadata server.",
      shared: ["GOOGLE_CREDENTIALS"],
    },
    endpoint: { description: "Another URL of the API, such as one for Private Service Connect." },
  },
  connect: async (parts) => {
    const { GcpCkmsKeyService } = await import("./gcpckms-key-service.ts");
    return new GcpCkmsKeyService(parts);
  },
};
