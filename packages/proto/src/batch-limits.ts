/** The limits of `BatchService`, which client and server must agree on. */

/** The longest message of a client. A server reads it before it has checked a token. */
export const BATCH_REQUEST_BYTES: number = 64 * 1024;

/** The most calls of a stream whose results were not sent yet. */
export const BATCH_CALLS_MAX = 512;
