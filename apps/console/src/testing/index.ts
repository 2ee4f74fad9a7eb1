/** The parts of the forms that need no browser, for the tests under `test/`. */

export { commandLine, secretWords } from "../api/command-line.ts";
export { type Endpoint, endpointOf, type PathItem } from "../forms/endpoint.ts";
export type { Input, Schema } from "../forms/values.ts";
export { type FormWrite, writeBody, writeCommand } from "../forms/write.ts";
