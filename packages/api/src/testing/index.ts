/** The helpers and internals that the tests under `test/` use. */

export { LOCALHOST_CERTIFICATE, LOCALHOST_KEY } from "../http/testing/localhost-certificate.ts";
export { startTestServer } from "../http/testing/test-server.ts";
export { ERROR_CODES } from "../status.ts";
export { testBodies } from "./test-bodies.ts";
