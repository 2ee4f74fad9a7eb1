/** Base64 as Vault's clients send it: the standard alphabet with padding, where line breaks do not count. */
import { invalid } from "@strongroom/logical";

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** Decodes base64. Throws `LogicalError` for invalid text, with a message that begins with `what` if that is given. */
export function fromBase64(text: string, what = ""): Buffer {
  const bytes = decodeBase64(text);
  if (bytes === undefined) throw invalid(`${what}illegal base64 data at input byte ${illegalAt(text)}`);
  return bytes;
}

export function decodeBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, "base64");
  // Node skips what is not base64. Encoding again takes less time than the pattern, and proves most texts valid.
  if (bytes.toString("base64") === text || (text.length % 4 === 0 && BASE64.test(text))) return bytes;
  const joined = text.replaceAll(/[\r\n]/g, "");
  return joined.length < text.length ? decodeBase64(joined) : undefined;
}

/** The one spelling of the same bytes; any other text is returned unchanged. */
export function canonicalBase64(text: string): string {
  return decodeBase64(text)?.toString("base64") ?? text;
}

function illegalAt(text: string): number {
  const at = text.search(/[^A-Za-z0-9+/\r\n]/);
  return at === -1 ? text.length - (text.length % 4) : at;
}
