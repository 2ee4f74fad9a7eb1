import type { KeyServiceKind } from "../key-service.ts";

export const transitKind: KeyServiceKind = {
  settings: {
    address: {
      description: "The URL of a Vault, an OpenBao or another Strongroom.",
      required: true,
      shared: ["VAULT_TRANSIT_SEAL_ADDR", "VAULT_ADDR"],
    },
    token: {
      secret: true,
      description: "A token that may encrypt and decrypt with the key. Leave it out for a proxy that adds one.",
      seal: "VAULT_TRANSIT_SEAL_TOKEN",
      shared: ["VAULT_TOKEN"],
    },
    key_name: { description: "The name of the transit key.", required: true, seal: "VAULT_TRANSIT_SEAL_KEY_NAME" },
    mount_path: {
      description: "The path of the transit engine; by default `transit/`.",
      seal: "VAULT_TRANSIT_SEAL_MOUNT_PATH",
    },
    namespace: { description: "The namespace of that engine.", shared: ["VAULT_NAMESPACE"] },
    disable_renewal: {
      description: "`true` if another program renews the token.",
      seal: "VAULT_TRANSIT_SEAL_DISABLE_RENEWAL",
    },
    tls_ca_cert: { file: true, description: "The file with the CA of that server.", shared: ["VAULT_CACERT"] },
    tls_client_cert: { file: true, description: "The file with a client certificate.", shared: ["VAULT_CLIENT_CERT"] },
    tls_client_key: { file: true, description: "The file with that certificate's key.", shared: ["VAULT_CLIENT_KEY"] },
    tls_server_name: {
      description: "The name that the server's certificate must have.",
      shared: ["VAULT_TLS_SERVER_NAME"],
    },
    tls_skip_verify: {
      description: "`true` skips the check of the certificate, with a warning in the log.",
      shared: ["VAULT_SKIP_VERIFY"],
    },
  },
  connect: async (parts) => {
    const { TransitKeyService } = await import("./transit-key-service.ts");
    return new TransitKeyService(parts);
  },
};
