/** Key shares and PGP keys as commands read them. */
import { decodeTextLoosely } from "@strongroom/runtime";
import { attempt, LocalError, RemoteError } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import { readBytes, readInputWord } from "../../input/text-input.ts";

/**
 * The share given as an argument, from standard input for `-`, or from a prompt without an echo. `label` is the
 * prompt's text. Throws `LocalError` if it is empty.
 */
export async function readShare(context: Context, given: string | undefined, label: string): Promise<string> {
  const { terminal } = context;
  if (given !== undefined && given !== "-" && terminal.interactive) {
    terminal.error(
      "WARNING! A key share given as an argument stays in the shell's history. Leave it out to be prompted for it.\n",
    );
  }
  const key =
    given === undefined
      ? (await terminal.promptHidden(`${label} (will be hidden): `)).trim()
      : given === "-"
        ? await readInputWord(context, "the key share")
        : given;
  if (key === "") throw new LocalError("No key share given.");
  return key;
}

const PROMPTS_MAX = 3;
/** The codes with which the server refuses the share itself, as opposed to the request. */
const BAD_SHARE = ["wrong_share", "invalid_share"];

/**
 * Reads a share like `readShare` and passes it to `send`. On a terminal, a share that the server refuses is prompted
 * for again.
 */
export async function giveShare<T>(
  context: Context,
  { given, label }: { readonly given?: string | undefined; readonly label: string },
  send: (key: string) => Promise<T>,
): Promise<T> {
  for (let prompts = 1; ; prompts++) {
    try {
      return await send(await readShare(context, given, label));
    } catch (error) {
      if (!(error instanceof RemoteError && BAD_SHARE.includes(error.refusal?.code ?? ""))) throw error;
      const reason = error.refusal?.errors[0]?.split(";")[0];
      const refusal = `The share was refused: ${reason}. Shares that were given before still count.`;
      if (given !== undefined || !context.terminal.interactive || prompts === PROMPTS_MAX)
        throw new RemoteError(refusal, 400, { cause: error });
      context.terminal.error(`${refusal}\n`);
    }
  }
}

/** The keys in a list of files, separated by commas: binary, armored or in base64. Returns base64. Throws `LocalError`. */
export function readPgpKeys(files: string | undefined): readonly string[] | undefined {
  return files?.split(",").map((file) => readPgpKey(file.trim()));
}

export function readPgpKey(file: string): string {
  if (file.startsWith("keybase:")) {
    throw new LocalError(`Download the public key of ${file} and give the file: keys are not fetched from Keybase.`);
  }
  const bytes = readBytes(file, "the PGP key");
  // Binary packets begin with a set bit (RFC 9580 §4.2). A byte-order mark begins with 0xef or more, which no key does.
  const [first = 0] = bytes;
  if (first >= 0x80 && first < 0xef) return bytes.toString("base64");
  const text = attempt(`Cannot read the PGP key from ${file}`, () => decodeTextLoosely(bytes)).trim();
  const [, block = ""] = text.split("-----BEGIN PGP PUBLIC KEY BLOCK-----", 2);
  const end = block.indexOf("-----END");
  // Headers have a colon, and the checksum begins with an equals sign (RFC 9580 §6.2).
  const lines = block
    .slice(0, end)
    .split("\n")
    .filter((line) => !line.includes(":") && !/^=[^=]/.test(line));
  if (end >= 0) return lines.join("").replace(/\s/g, "");
  if (text.includes("-----BEGIN")) throw new LocalError(`${file} contains no public PGP key.`);
  return text.replace(/\s/g, "");
}
