/** The process that loads the library of an HSM and makes the calls that the server sends it. */
import { asError, assert } from "@strongroom/runtime";
import { nodeEntropy } from "@strongroom/runtime/node";
import { KeyServiceError } from "../../errors.ts";
import { Pkcs11Library } from "./pkcs11-library.ts";
import type { Pkcs11Reply, Pkcs11Request } from "./pkcs11-messages.ts";

/** Serves this process's parent until that ends. The parent replaces the process after a failed call. */
export function servePkcs11(): void {
  const libraries = new Map<string, Promise<Pkcs11Library>>();
  const answer = async (request: Pkcs11Request): Promise<Uint8Array> => {
    const { settings, keyId } = request;
    const library = libraries.getOrInsertComputed(settings.lib, () => Pkcs11Library.load(settings.lib, nodeEntropy));
    const loaded = await library;
    if (request.type === "encrypt") return loaded.encrypt(settings, keyId, request.plaintext);
    return loaded.decrypt(settings, keyId, request.ciphertext);
  };
  const reply = (message: Pkcs11Reply): void => {
    assert(process.send !== undefined, "the server has started this process");
    process.send(message);
  };
  process.on("message", (request: Pkcs11Request) => {
    const { id } = request;
    answer(request).then(
      (result) => reply({ id, type: "done", result }),
      (thrown: unknown) => {
        const error = asError(thrown);
        const problem = error instanceof KeyServiceError ? error.problem : "unreachable";
        reply({ id, type: "failed", problem, message: error.message });
      },
    );
  });
  process.once("disconnect", () => process.exit());
}
