/** The sizes beyond which a snapshot is refused. A plain tar header also limits all rows together to 8 GiB. */

export const MEBIBYTE: number = 1024 * 1024;

/** One row, as it is stored and after decompression. Vault's default limit for a stored row is 1 MiB. */
export const ROW_BYTES_MAX: number = 32 * MEBIBYTE;
/** The path of a row. */
export const PATH_BYTES_MAX = 32_768;
/** Each other member of the archive, and what follows the last one. */
export const MEMBER_BYTES_MAX: number = 1 * MEBIBYTE;
