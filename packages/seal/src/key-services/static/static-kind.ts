import type { KeyServiceSettings } from "@strongroom/cloud/key-service";
import { KeyServiceError } from "../../errors.ts";
import type { KeyServiceKind } from "../key-service.ts";
import { type StaticKey, StaticKeyService, type StaticKeys } from "./static-key-service.ts";

export const staticKind: KeyServiceKind = {
  settings: {
    current_key: {
      secret: true,
      description:
        "A key of 32 bytes: as they are, in hexadecimal or in base64. Anyone with this key and a data directory can read the secrets.",
      required: true,
      seal: "BAO_STATIC_SEAL_CURRENT_KEY",
    },
    current_key_id: {
      description: "A name for this key, which any client may see.",
      required: true,
      seal: "BAO_STATIC_SEAL_CURRENT_KEY_ID",
    },
    previous_key: {
      secret: true,
      description: "The key that `current_key` replaces.",
      seal: "BAO_STATIC_SEAL_PREVIOUS_KEY",
    },
    previous_key_id: { description: "The name of that key.", seal: "BAO_STATIC_SEAL_PREVIOUS_KEY_ID" },
  },
  connect: async ({ settings, entropy }) => {
    const read = (): StaticKeys => {
      const current = readStaticKey(settings, "current_key");
      if (current === undefined) throw new KeyServiceError("misconfigured", "current_key is not set");
      return { current, previous: readStaticKey(settings, "previous_key") };
    };
    read();
    return new StaticKeyService(read, entropy);
  },
};

/** Returns undefined if the setting is absent. Throws `KeyServiceError` if it is no key. */
export function readStaticKey(settings: KeyServiceSettings, name: string): StaticKey | undefined {
  const bytes = settings.bytes(name);
  if (bytes === undefined || bytes.length === 0) return undefined;
  const key = decodeKey(bytes);
  if (key === undefined)
    throw new KeyServiceError("misconfigured", `${name} must have 32 bytes, as they are, in hexadecimal or in base64`);
  return { id: settings.required(`${name}_id`), key };
}

/** 32 bytes as they are, 64 hexadecimal digits, or base64 of either alphabet. */
function decodeKey(bytes: Buffer): Uint8Array | undefined {
  if (bytes.length === 32) return Uint8Array.from(bytes);
  const text = bytes.toString("latin1").trim();
  if (/^[\da-f]{64}$/i.test(text)) return Uint8Array.from(Buffer.from(text, "hex"));
  if (/^[\w+/-]{43}=?$/.test(text)) return Uint8Array.from(Buffer.from(text, "base64"));
  return undefined;
}
