/** The helpers and internals that the tests under `test/` use. */

export { ERROR_MEANINGS, SUBCODE_MEANINGS } from "../error-meanings.ts";
export { GRPC_REFUSALS } from "../grpc/errors.ts";
export { METHOD_ROUTES } from "../grpc/method-routes.ts";
export { LOCALHOST_CERTIFICATE, LOCALHOST_KEY } from "../http/testing/localhost-certificate.ts";
export { serveNode, startTestServer, type TestServer } from "../http/testing/test-server.ts";
export { ERROR_CODES, RECOVERIES, type Recovery, statusOfCode } from "../status.ts";
export { DirectGrpc } from "./direct-grpc.ts";
export { testBodies } from "./test-bodies.ts";
