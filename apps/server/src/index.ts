/** The server: configuration, threads and wiring. The only package that imports all others. */
export { checkConfig, runServer, type ServerArguments } from "./run-server.ts";
