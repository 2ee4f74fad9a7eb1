/** Reads the settings of a `pkcs11` seal, in the spellings of Vault's and OpenBao's configurations. */

import type { KeyServiceSettings } from "@strongroom/cloud/key-service";
import { KeyServiceError } from "../../errors.ts";
import { OAEP_HASHES, PKCS11_MECHANISMS, type Pkcs11Mechanism, type Pkcs11Settings } from "./pkcs11-messages.ts";

/** Reads the settings of an HSM. Throws `KeyServiceError` for a missing or invalid one. */
export function readSettings(settings: KeyServiceSettings): Pkcs11Settings {
  const [slotText, tokenLabel] = [settings.text("slot"), settings.text("token_label")];
  if (slotText === undefined && tokenLabel === undefined) throw misconfigured("slot or token_label must be set");
  const slot = slotText === undefined ? undefined : unsignedLong(slotText);
  if (slotText !== undefined && slot === undefined)
    throw misconfigured("slot must be a number of at most 64 bits, in decimal or with 0x in hexadecimal");
  const hash = settings.text("rsa_oaep_hash")?.toLowerCase() ?? "sha256";
  const oaepHash = OAEP_HASHES.find((each) => each === hash);
  if (oaepHash === undefined) throw misconfigured(`rsa_oaep_hash must be one of ${OAEP_HASHES.join(", ")}`);
  const given = settings.text("mechanism");
  const mechanism = given === undefined ? undefined : mechanismOf(given);
  return { lib: settings.required("lib"), slot, tokenLabel, pin: settings.required("pin"), mechanism, oaepHash };
}

/** Accepts the name with or without `CKM_`, and the number. */
function mechanismOf(text: string): Pkcs11Mechanism {
  const names = Object.keys(PKCS11_MECHANISMS) as Pkcs11Mechanism[];
  const [name, number] = [text.toUpperCase().replace(/^(CKM_)?/, "CKM_"), unsignedLong(text)];
  const found = names.find((each) => each === name || PKCS11_MECHANISMS[each] === number);
  if (found === undefined) throw misconfigured(`mechanism must be one of ${names.join(", ")}`);
  return found;
}

function unsignedLong(text: string): bigint | undefined {
  if (!/^(\d{1,20}|0x[\da-f]{1,16})$/i.test(text)) return undefined;
  const value = BigInt(text);
  return value === BigInt.asUintN(64, value) ? value : undefined;
}

function misconfigured(message: string): KeyServiceError {
  return new KeyServiceError("misconfigured", message);
}
