/** The server's own endpoints, as the core needs them. `@strongroom/system` implements them. */

import type { Barrier } from "@strongroom/barrier";
import type { Pacer } from "@strongroom/logical";
import type { Verdict } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { Source } from "../expiring/entry.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import type { SystemStanding } from "../standing/standing-service.ts";
import type { Gatekeeper } from "./gatekeeper.ts";
import type { CoreServices } from "./services.ts";
import type { SystemBackend } from "./system-path.ts";

export interface Endpoints {
  /** Creates the backends of `sys/`, `auth/token/` and `identity/`. */
  backends(services: CoreServices): readonly SystemBackend[];
  /** The jobs of the rows that endpoints keep in the identity store. The functions work once a job runs. */
  identityJobs(services: () => CoreServices, systems: () => readonly SystemBackend[]): readonly CoreJobKind[];
  /** Creates the endpoints' own tasks of the leader. */
  background(services: CoreServices): readonly BackgroundTask[];
  /** Throws while a migration has still to list the spellings of the aliases in the transaction's namespace. */
  requireAliasSpellings(tx: Transaction, barrier: Barrier): void;
  readonly gatekeeper: Gatekeeper<CoreServices>;
  readonly standing: SystemStanding;
  /** Creates the endpoints' own sources of `sys/expiring`. */
  expiring(services: Pick<CoreServices, "identities" | "namespaceKeys" | "namespaces">): readonly Source[];
  /** Answers whether all holders of the secret at `path`, in the transaction's namespace, have its current version. */
  readonly consumerVerdict: (
    services: CoreServices,
    work: { readonly tx: Transaction; readonly pacer: Pacer },
    path: string,
  ) => Promise<Verdict>;
}
