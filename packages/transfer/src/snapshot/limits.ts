/** The sizes beyond which a snapshot is refused (docs/formats/vault-snapshot.md). */

export const MEBIBYTE: number = 1024 * 1024;

/** All rows together. A plain tar header cannot state more. */
export const STATE_BYTES_MAX: number = 8192 * MEBIBYTE - 1;
/** One row, as it is stored and after decompression. Vault's default limit for a stored row is 1 MiB. */
export const ROW_BYTES_MAX: number = 32 * MEBIBYTE;
/** The path of a row. */
export const PATH_BYTES_MAX = 32_768;
/** Each other member of the archive, and what follows the last one. */
export const MEMBER_BYTES_MAX: number = MEBIBYTE;
