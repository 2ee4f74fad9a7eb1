/**
 * Encryption as a service: clients send data and get it back encrypted, signed or hashed; the keys stay here. The API,
 * ciphertexts and signatures are those of Vault's transit engine. Ciphertexts are not stored.
 */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { bridged } from "@strongroom/logical/bridge";
import { TRANSIT_BRIDGE } from "./bridge/bridge.ts";
import { pathReservation } from "./bridge/path-reservation.ts";
import { pathDatakey } from "./encryption/path-datakey.ts";
import { pathDecrypt } from "./encryption/path-decrypt.ts";
import { pathEncrypt } from "./encryption/path-encrypt.ts";
import { pathRewrap } from "./encryption/path-rewrap.ts";
import { pathCsr } from "./keys/path-csr.ts";
import { pathDeriveKey } from "./keys/path-derive-key.ts";
import { pathKeyConfig } from "./keys/path-key-config.ts";
import { pathKeyRotate } from "./keys/path-key-rotate.ts";
import { pathKeySkip } from "./keys/path-key-skip.ts";
import { pathKeyTrim } from "./keys/path-key-trim.ts";
import { pathKeyList, pathKeys } from "./keys/path-keys.ts";
import { pathSetCertificate } from "./keys/path-set-certificate.ts";
import { pathSoftDelete, pathSoftDeleteRestore } from "./keys/path-soft-delete.ts";
import { pathHash, pathHashWith } from "./path-hash.ts";
import { pathCacheConfig, pathConfigKeys } from "./path-mount-config.ts";
import { pathRandom, pathRandomBytes, pathRandomSource } from "./path-random.ts";
import { pathHmac, pathHmacWith } from "./signatures/path-hmac.ts";
import { pathSign, pathSignWith } from "./signatures/path-sign.ts";
import { pathVerify, pathVerifyWith } from "./signatures/path-verify.ts";
import { pathBackup, pathRestore, pathRestoreAs } from "./transfer/path-backup.ts";
import { pathByokExport, pathByokExportVersion } from "./transfer/path-byok-export.ts";
import { pathExport, pathExportVersion } from "./transfer/path-export.ts";
import { pathImport, pathImportVersion } from "./transfer/path-import.ts";
import { pathWrappingKey } from "./transfer/path-wrapping-key.ts";

export const transitFactory: BackendFactory = {
  type: "transit",
  category: "secret",
  create: (): Backend => transit,
};

const transit: Backend = defineBackend({
  type: "transit",
  title: "Encryption (transit)",
  help: "This backend encrypts, signs and hashes data for clients, with named keys that they do not see.",
  mostlyReads: true,
  ...bridged(TRANSIT_BRIDGE),
  paths: [
    pathKeyList,
    pathKeys,
    pathKeyConfig,
    pathKeyRotate,
    pathKeySkip,
    pathKeyTrim,
    pathReservation,
    pathSoftDelete,
    pathSoftDeleteRestore,
    pathCsr,
    pathSetCertificate,
    pathImport,
    pathImportVersion,
    pathWrappingKey,
    pathExport,
    pathExportVersion,
    pathByokExport,
    pathByokExportVersion,
    pathBackup,
    pathRestore,
    pathRestoreAs,
    pathDeriveKey,
    pathEncrypt,
    pathDecrypt,
    pathRewrap,
    pathDatakey,
    pathSign,
    pathSignWith,
    pathVerify,
    pathVerifyWith,
    pathHmac,
    pathHmacWith,
    pathRandom,
    pathRandomBytes,
    pathRandomSource,
    pathHash,
    pathHashWith,
    pathConfigKeys,
    pathCacheConfig,
  ],
  missing: [{ paths: ["cmac"], feature: "CMAC keys", instead: "Use hmac." }],
});
