/** Lets a filter read a text four characters at a time. Each character of the text is one byte. */

/** Holds the bytes of a usual chunk, since a new buffer for each costs more than the copy. */
const SCRATCH = Buffer.allocUnsafeSlow(128 * 1024);

/** The view is valid until the next call. */
export function wordsOf(text: string): DataView {
  const { buffer, byteOffset } = text.length > SCRATCH.length ? Buffer.allocUnsafeSlow(text.length) : SCRATCH;
  return new DataView(buffer, byteOffset, Buffer.from(buffer, byteOffset).write(text, "latin1"));
}
