/** The helpers and internals that the tests under `test/` use. */

export { ACCOUNT, type Keys, Moto, policyAllowing } from "../aws/testing/moto.ts";
export { DatabaseError } from "../database/database-error.ts";
export type { Database } from "../database/driver.ts";
export { DRIVERS } from "../database/drivers/index.ts";
export { Postgres } from "../database/testing/postgres.ts";
export { PostgresClient } from "../database/testing/postgres-client.ts";
export { BELONGINGS, OWN_ROWS } from "../kv/belongings.ts";
export { Receiver } from "../kv/testing/receiver.ts";
export { jwkOf, jws, newKey } from "../pki/acme/testing/acme-client.ts";
export { dnsServer } from "../pki/acme/testing/dns-server.ts";
export { certificateText, openssl, readCrl } from "../pki/testing/openssl.ts";
export type { Reply } from "../pki/testing/pki-mount.ts";
export { EffectMount } from "./effect-mount.ts";
export { EngineTrials, loginTrials } from "./faults/engine-trials.ts";
export { faultContract, type Operations } from "./faults/fault-contract.ts";
export { FaultProxy, StreamProxy } from "./faults/fault-proxy.ts";
export { HttpProxy } from "./faults/http-proxy.ts";
export { MortalNode } from "./mortal-node.ts";
