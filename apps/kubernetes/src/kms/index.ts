/** The KMS plugin of the API server. */
export { runKms } from "./kms.ts";
