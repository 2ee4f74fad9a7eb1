/** Finds the zeros with which a segment is filled in advance. A loop over single bytes would take much of a node's start. */

export const BLOCK_BYTES: number = 128 * 1024;
const ZEROS = new Uint8Array(BLOCK_BYTES);

/** `block` has at most `BLOCK_BYTES`. */
export function isZero(block: Uint8Array): boolean {
  return Buffer.compare(block, ZEROS.subarray(0, block.length)) === 0;
}

/** Returns the length of `bytes` without the zeros at their end. */
export function lengthBeforeZeros(bytes: Uint8Array): number {
  let end = bytes.length;
  for (let step = BLOCK_BYTES; step >= 1; step /= 2)
    while (end >= step && isZero(bytes.subarray(end - step, end))) end -= step;
  return end;
}
