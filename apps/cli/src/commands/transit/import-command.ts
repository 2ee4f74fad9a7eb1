/** Commands that bring a key to a transit engine, wrapped so that only the engine can read it. They differ in the endpoint. */

import { constants, createCipheriv, createPrivateKey, createPublicKey, publicEncrypt, randomBytes } from "node:crypto";
import { plainPem, readPem } from "@strongroom/x509/pem";
import { LocalError } from "../../errors.ts";
import { apiPath } from "../../http/api-path.ts";
import type { Context } from "../../input/context.ts";
import { dataMembers, jsonOf } from "../../input/data-arguments.ts";
import { readInputSecret, readText } from "../../input/text-input.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { printDone, printWarnings } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

/** What the command itself sends. */
const OWN_FIELDS = ["ciphertext", "hash_function", "public_key"] as const;
const BINARY_ADVICE = "Encode it with base64.";
/** RFC 5649 §3: the constant half of the initial value; OpenSSL adds the length. */
const INITIAL_VALUE = Uint8Array.of(0xa6, 0x59, 0x59, 0xa6);

export const transitImport: Command = transitImportCommand({
  endpoint: "import",
  description: `Imports a key into a transit engine. The key is encrypted for the engine before it leaves this machine. KEY is in base64. FILE can also hold a private key in PEM. The other arguments are fields of the new key, such as its type.

  strongroom transit import transit/keys/legacy @legacy.pem type=rsa-2048
  openssl rand -base64 32 | strongroom transit import transit/keys/app -`,
  done: (name) => `Success! Imported the key: ${name}`,
});

export const transitImportVersion: Command = transitImportCommand({
  endpoint: "import_version",
  description: `Imports a new version of a key that was imported before. The key is encrypted for the engine before it leaves this machine.

  strongroom transit import-version transit/keys/legacy @next.pem`,
  done: (name) => `Success! Imported a version of the key: ${name}`,
});

function transitImportCommand(parts: {
  /** The endpoint below `keys/NAME/`. */
  readonly endpoint: "import" | "import_version";
  readonly description: string;
  readonly done: (name: string) => string;
}): Command {
  const { endpoint, description, done } = parts;
  return defineApiCommand({
    usage: "[options] PATH (KEY | @FILE | -) [K=V…]",
    description,
    flags: FORMAT_FLAG,
    positional: { min: 2, max: 1024 },
    async run(context, { connect, format, positional }) {
      const [typed = "", given = "", ...data] = positional;
      const [, mount, name] = /^(.+)\/keys\/([^/]+)$/.exec(apiPath(typed)) ?? [];
      if (mount === undefined || name === undefined) {
        throw new LocalError("The path must have the form MOUNT/keys/NAME, such as transit/keys/app.");
      }
      const fields = new Map(await dataMembers(context, data));
      const own = OWN_FIELDS.find((field) => fields.has(field));
      if (own !== undefined) throw new LocalError(`The command sets ${own} itself. Use write to choose it.`);
      const key = await readKey(context, given);
      const api = connect();
      const { json } = await api.call({ method: "GET", path: `${mount}/wrapping_key`, preflight: true });
      fields.set("ciphertext", wrap(key, String(json?.data?.["public_key"])));
      key.fill(0);
      const response = await api.call({
        method: "PUT",
        path: `${mount}/keys/${name}/${endpoint}`,
        body: jsonOf(fields),
      });
      printWarnings(context, response.json);
      return printDone(context, format, done(name));
    },
  });
}

/** The bytes that the engine expects: PKCS #8 for a private key, else the key itself. Errors do not repeat the key. */
async function readKey(context: Context, given: string): Promise<Buffer> {
  const text = await readKeyText(context, given);
  if (text.includes("-----BEGIN ")) {
    try {
      return createPrivateKey(plainPem(readPem(text, ["private key"], ["certificate", "public key"]))).export({
        format: "der",
        type: "pkcs8",
      });
    } catch (cause) {
      throw new LocalError("The PEM text must be a private key without a password.", { cause });
    }
  }
  const encoded = text.replace(/\s+/g, "");
  if (encoded === "" || encoded.length % 4 !== 0 || !/^[A-Za-z0-9+/]+={0,2}$/.test(encoded)) {
    throw new LocalError("The key must be in base64, or a private key in PEM.");
  }
  return Buffer.from(encoded, "base64");
}

async function readKeyText(context: Context, given: string): Promise<string> {
  if (given === "-") return readInputSecret(context, "the key", BINARY_ADVICE);
  if (given.startsWith("@")) return readText(given.slice(1), "the key", BINARY_ADVICE);
  if (context.terminal.interactive) {
    context.terminal.error(
      "WARNING! A key given as an argument stays in the shell's history. Use @FILE or - instead.\n",
    );
  }
  return given;
}

/** An ephemeral AES key under RSA-OAEP, then the key under the AES key (RFC 5649): PKCS #11's `CKM_RSA_AES_KEY_WRAP`. */
export function wrap(key: Uint8Array, wrappingKey: string): string {
  const ephemeral = randomBytes(32);
  const cipher = createCipheriv("id-aes256-wrap-pad", ephemeral, INITIAL_VALUE);
  const wrapped = Buffer.concat([cipher.update(key), cipher.final()]);
  const recipient = {
    key: createPublicKey(wrappingKey),
    padding: constants.RSA_PKCS1_OAEP_PADDING,
    oaepHash: "sha256",
  };
  const sealed = publicEncrypt(recipient, ephemeral);
  ephemeral.fill(0);
  return Buffer.concat([sealed, wrapped]).toString("base64");
}
