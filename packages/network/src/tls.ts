/** TLS for protocols other than HTTP. The client library uses it too. */

export { followAuthorities } from "./authority-files.ts";
export { type ClientTls, clientIdentity, secureContextOf, tlsOptions, trustAnchors } from "./client-tls.ts";
export { connect } from "./connect.ts";
export { handshake, pinnedCertificate } from "./handshake.ts";
export { followKeyPair, type KeyPair } from "./key-pair-files.ts";
