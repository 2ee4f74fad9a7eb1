/**
 * Presents a `Password` as a generator whose request the controller answers itself. A delivery then saves, keeps and
 * replaces its passwords exactly as those that a server has generated.
 */
import type { DeliveryParts } from "@strongroom/delivery";
import type { Entropy } from "@strongroom/runtime";
import type { GeneratorSpec } from "../specs.ts";
import { makePasswords, type PasswordRules, passwordRulesOf } from "./passwords.ts";

/** The name only labels the saved state. Nothing resolves it. */
const SERVER = "http://password.invalid";
/** A delivery looks up no mount for a path below `sys/`. */
const PATH = "sys/password";

/** Throws `SetupError`. */
export function passwordGeneratorOf(spec: unknown): GeneratorSpec {
  const provider = { server: SERVER, version: "v1" } as const;
  return { provider, path: PATH, method: "POST", parameters: passwordRulesOf(spec), resultType: "Data" };
}

/** Returns the client that answers the requests of these generators. It opens no connection. */
export function passwordClient(entropy: Entropy): ReturnType<DeliveryParts["http"]> {
  return {
    async send({ body = "" }) {
      const data = makePasswords(JSON.parse(Buffer.from(body).toString()) as PasswordRules, entropy);
      return { status: 200, headers: {}, body: Buffer.from(JSON.stringify({ data })) };
    },
    open: () => Promise.reject(new Error("a password has no watch")),
    close: () => undefined,
  };
}
