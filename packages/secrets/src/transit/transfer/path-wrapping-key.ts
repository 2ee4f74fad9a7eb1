/** `wrapping_key`: the public key for which clients wrap the keys that they import. */
import { definePath, NEEDS_PREPARE, type PathDefinition } from "@strongroom/logical";
import { ensureWrappingKey, prepareWrappingKey } from "./wrapping-key.ts";

export const pathWrappingKey: PathDefinition = definePath({
  pattern: "wrapping_key",
  effect: "session",
  fields: {},
  operations: {
    read: {
      summary: "Read the public key. The first read makes it.",
      prepare: prepareWrappingKey,
      preparesOnDemand: true,
      writes: true,
      handler: (context) => {
        const publicObject = ensureWrappingKey(context)?.publicObject;
        if (publicObject === undefined) return NEEDS_PREPARE;
        return { kind: "data", data: { public_key: String(publicObject.export({ format: "pem", type: "spki" })) } };
      },
    },
  },
  synopsis: "Returns the public key for imports.",
  description: "An RSA key of 4,096 bits in PEM, the same for all keys of the mount.",
});
