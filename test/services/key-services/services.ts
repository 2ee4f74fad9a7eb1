/** All key services that can run here, each started by its function. */
import { staticKeyUnderTest } from "@strongroom/seal/testing";
import { startAwsKms } from "./aws.ts";
import { startAzureKeyVault } from "./azure.ts";
import { startGoogleKms } from "./google.ts";
import type { RunningKeyService } from "./running-service.ts";
import { startSoftHsm } from "./soft-hsm.ts";
import { startOpenBaoTransit, startStrongroomTransit } from "./transit.ts";

export const KEY_SERVICES: Readonly<Record<string, () => Promise<RunningKeyService>>> = {
  awskms: startAwsKms,
  azurekeyvault: startAzureKeyVault,
  gcpckms: startGoogleKms,
  "pkcs11-aes": () => startSoftHsm("AES"),
  "pkcs11-rsa": () => startSoftHsm("RSA"),
  static: async () => ({ ...staticKeyUnderTest(), name: "static key", close: async () => {} }),
  "transit-openbao": startOpenBaoTransit,
  "transit-strongroom": startStrongroomTransit,
};
