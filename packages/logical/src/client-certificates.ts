/**
 * The certificates of a TLS client in DER, its own first; none if it showed none. The client has proven that it has the key
 * of the first. Nothing else is verified.
 */
export type ClientCertificates = () => readonly Uint8Array[];
