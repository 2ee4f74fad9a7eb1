/** Test helpers for other packages. */

export { startApi, type TestRequest, type TestResponse } from "@strongroom/cloud/testing";
export { Gpg } from "./gpg.ts";
export {
  KEY_SERVICE_CONTRACT,
  staticKeyUnderTest,
  type TestedKeyService,
  withKeyService,
} from "./key-service-contract.ts";
