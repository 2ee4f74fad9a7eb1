/** The services of the gRPC listener. */
import {
  DatabaseService,
  Health,
  KvService,
  LeaseService,
  LogicalService,
  reflect,
  ServerReflection,
  SysService,
  TokenService,
  TransitService,
  WatchService,
} from "@strongroom/proto";
import type { CeremonyViewsParts } from "../ceremony-views.ts";
import type { CoreCaller } from "./core-caller.ts";
import { databaseHandlers } from "./database-service.ts";
import type { Dispatcher, Handlers } from "./dispatcher.ts";
import { healthHandlers } from "./health-service.ts";
import { kvHandlers } from "./kv-service.ts";
import { leaseHandlers } from "./lease-service.ts";
import { logicalHandlers } from "./logical-service.ts";
import { sysHandlers } from "./sys-service.ts";
import { tokenHandlers } from "./token-service.ts";
import { transitHandlers } from "./transit-service.ts";
import { watchHandlers } from "./watch-service.ts";

export function addServices(dispatcher: Dispatcher, core: CoreCaller, parts: CeremonyViewsParts): void {
  dispatcher.add(LogicalService, logicalHandlers(core));
  dispatcher.add(KvService, kvHandlers(core));
  dispatcher.add(TransitService, transitHandlers(core));
  dispatcher.add(DatabaseService, databaseHandlers(core));
  dispatcher.add(LeaseService, leaseHandlers(core));
  dispatcher.add(TokenService, tokenHandlers(core));
  dispatcher.add(WatchService, watchHandlers(core));
  dispatcher.add(SysService, sysHandlers(core, parts));
  dispatcher.addBatches();
  dispatcher.add(Health, healthHandlers(core, dispatcher.services, parts.timers));

  const reflection: Handlers<typeof ServerReflection> = {
    async *serverReflectionInfo(requests) {
      for await (const request of requests) yield reflect(dispatcher.services, request);
    },
  };
  dispatcher.add(ServerReflection, reflection);
  // Many tools know only the earlier name. The messages are the same.
  dispatcher.add(ServerReflection, reflection, "grpc.reflection.v1alpha.ServerReflection");
}
