/** Masks known values in a stream. This entry point loads none of the scanner's rules. */

export { MASKED_BYTES_MIN, MaskedValues } from "./masked-values.ts";
export { Masker } from "./masker.ts";
