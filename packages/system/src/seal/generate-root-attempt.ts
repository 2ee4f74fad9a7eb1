/** `sys/generate-root/attempt`, and OpenBao's name for it: starts, shows and cancels the generation of a root token. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { GENERATE_ROOT_FAMILIES, generateRootBody } from "./generate-root-body.ts";
import { TOKEN_ENCODING_FIELDS, tokenEncodingOf } from "./token-encoding.ts";

export function generateRootAttemptPaths({ dependencies }: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  const { seal, entropy } = dependencies;
  const { operations } = seal;
  return GENERATE_ROOT_FAMILIES.map(({ prefix, reply }) =>
    defineSystemPath({
      pattern: `${prefix}/attempt`,
      withoutTrash: "It cancels a step of a ceremony, which can be started again.",
      effect: { class: "session", sameAs: "generate-root/attempt" },
      access: "sudo",
      open: ["read"],
      ceremony: { kind: "generate-root", listenerMayOpen: prefix === "generate-root" },
      run: "effect",
      reply,
      fields: TOKEN_ENCODING_FIELDS,
      operations: {
        read: {
          summary: "Show the generation in progress.",
          handler: async () => {
            const view = await operations.look({ kind: "generate-root" });
            return { kind: "data", data: generateRootBody(view, (await seal.status()).t) };
          },
        },
        update: {
          summary: "Start to generate a root token.",
          handler: async (_context, fields) => {
            const { encoding, otp } = await tokenEncodingOf(fields.get("otp"), fields.get("pgp_key"), entropy);
            const view = await operations.beginRootToken(encoding);
            const data = { ...generateRootBody(view, view.required), otp, ceremony_id: view.id };
            return { kind: "data", data };
          },
        },
        delete: {
          summary: "Cancel the generation.",
          handler: async () => {
            if ((await operations.look({ kind: "generate-root" })) !== undefined) await operations.cancelRootToken();
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Start, show or cancel the generation of a root token.",
      description:
        "Enough custodians approve the token with their shares. The last one's response contains it, encrypted to pgp_key or " +
        "combined with the one-time password, so that only the client that started the generation can read it. Anyone may " +
        "read its status, because custodians need the nonce; starting and cancelling it take a token with sudo.",
    }),
  );
}
