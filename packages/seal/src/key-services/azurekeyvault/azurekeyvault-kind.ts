import type { KeyServiceKind } from "../key-service.ts";

export const azurekeyvaultKind: KeyServiceKind = {
  settings: {
    vault_name: {
      description: "The name of the key vault or managed HSM.",
      required: true,
      seal: "VAULT_AZUREKEYVAULT_VAULT_NAME",
    },
    key_name: {
      description: "The name of an RSA key. The identity needs the operations wrap key and unwrap key.",
      required: true,
      seal: "VAULT_AZUREKEYVAULT_KEY_NAME",
    },
    tenant_id: { description: "The tenant of the application.", shared: ["AZURE_TENANT_ID"] },
    client_id: { description: "The application, or a user-assigned managed identity.", shared: ["AZURE_CLIENT_ID"] },
    client_secret: { secret: true, description: "The application's secret.", shared: ["AZURE_CLIENT_SECRET"] },
    auth_method: {
      description:
        "`client_secret`, `certificate`, `workload_identity` (the token in `AZURE_FEDERATED_TOKEN_FILE`) or `managed_identity`; by default the first that is configured. A managed identity is that of the virtual machine or, with `IDENTITY_ENDPOINT`, of App Service, Container Apps or Azure Arc. Service Fabric and the login of Azure's command line are not supported.",
      seal: "BAO_AZUREKEYVAULT_AUTH_METHOD",
    },
    cert_path: {
      file: true,
      description: "A PEM file with a certificate and its RSA key. `openssl pkcs12 -in FILE` converts a PFX file.",
      seal: "BAO_AZUREKEYVAULT_CERTIFICATE_PATH",
      shared: ["AZURE_CLIENT_CERTIFICATE_PATH"],
    },
    cert_bytes: { secret: true, description: "That PEM text, in place of a file." },
    cert_password: {
      secret: true,
      description: "The password of the certificate's key.",
      seal: "BAO_AZUREKEYVAULT_CERTIFICATE_PASSWORD",
      shared: ["AZURE_CLIENT_CERTIFICATE_PASSWORD"],
    },
    managed_id_kind: { description: "`CLIENT_ID` or `RESOURCE_ID`, which chooses if both ids are set." },
    resource_id: { description: "The resource id of a user-assigned identity." },
    environment: {
      description:
        "`AzurePublicCloud` (`AzureCloud`), `AzureUSGovernmentCloud` (`AzureUSGovernment`) or `AzureChinaCloud`.",
      shared: ["AZURE_ENVIRONMENT"],
    },
    resource: {
      description: "The domain of the vault, such as `managedhsm.azure.net`.",
      shared: ["AZURE_AD_RESOURCE"],
    },
    endpoint: { description: "The URL of the vault, if it differs from `https://NAME.RESOURCE`." },
  },
  connect: async (parts) => {
    const { AzureKeyVaultKeyService } = await import("./azurekeyvault-key-service.ts");
    return new AzureKeyVaultKeyService(parts);
  },
};
