/** Ports, servers and real services, for the tests of every package. */

export { areFree, freePort, tryListen } from "./free-port.ts";
export { type Identity, issue, serve, temporaryDirectory, textFrom } from "./servers.ts";
export { SERVICE_PASSWORD, Service } from "./service.ts";
export {
  CHILD_ENVIRONMENT,
  type RunningService,
  SERVICE_START_MS,
  startProgram,
  startService,
} from "./service-process.ts";
