/** `TransitService`: each method is one request to the transit engine, which takes bytes in base64. */
import type { SignatureOptions, TransitService } from "@strongroom/proto";
import { toBase64 } from "@strongroom/runtime";
import type { Call, CoreCaller } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { jsonBody, nonZero } from "./json-body.ts";
import { dataOf, flagMember, type Members, numberMember, textMember } from "./members.ts";
import { engineTarget } from "./paths.ts";

type Fields = Record<string, unknown>;

interface KeyRequest {
  readonly mount: string;
  readonly key: string;
  readonly keyVersion?: number;
}

export function transitHandlers(core: CoreCaller): Handlers<typeof TransitService> {
  async function send(call: Call, section: string, request: KeyRequest, fields: Fields): Promise<Members> {
    const target = engineTarget("transit", { mount: request.mount, section, name: request.key });
    const body = jsonBody({ ...fields, ...nonZero({ key_version: request.keyVersion }) });
    return dataOf(await core.call(call, { operation: "update", ...target, body }));
  }

  return {
    async encrypt(request, call) {
      const fields = { plaintext: toBase64(request.plaintext), ...cipherFields(request) };
      return encrypted(await send(call, "encrypt", request, fields));
    },

    async decrypt(request, call) {
      const data = await send(call, "decrypt", request, { ciphertext: request.ciphertext, ...cipherFields(request) });
      return { plaintext: Buffer.from(textMember(data, "plaintext"), "base64") };
    },

    async rewrap(request, call) {
      const fields = { ciphertext: request.ciphertext, ...cipherFields(request) };
      return encrypted(await send(call, "rewrap", request, fields));
    },

    async sign(request, call) {
      const fields = { input: toBase64(request.input), ...signatureFields(request.options) };
      const data = await send(call, "sign", request, fields);
      return { signature: textMember(data, "signature"), keyVersion: numberMember(data, "key_version") };
    },

    async hmac(request, call) {
      const fields = { input: toBase64(request.input), ...nonZero({ algorithm: request.hashAlgorithm }) };
      return { hmac: textMember(await send(call, "hmac", request, fields), "hmac") };
    },

    async verify(request, call) {
      const { input, options, proof } = request;
      const fields = { input: toBase64(input), ...signatureFields(options), [proof.case ?? "signature"]: proof.value };
      return { valid: flagMember(await send(call, "verify", request, fields), "valid") };
    },
  };
}

function cipherFields(request: { readonly context: Uint8Array; readonly associatedData: Uint8Array }): Fields {
  return nonZero({ context: toBase64(request.context), associated_data: toBase64(request.associatedData) });
}

function signatureFields(options: SignatureOptions | undefined): Fields {
  if (options === undefined) return {};
  return nonZero({
    hash_algorithm: options.hashAlgorithm,
    signature_algorithm: options.signatureAlgorithm,
    marshaling_algorithm: options.marshalingAlgorithm,
    prehashed: options.prehashed,
    context: toBase64(options.context),
  });
}

function encrypted(data: Members): { ciphertext: string; keyVersion: number } {
  return { ciphertext: textMember(data, "ciphertext"), keyVersion: numberMember(data, "key_version") };
}
