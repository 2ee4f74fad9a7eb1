/** The server's own endpoints, as the core needs them. `@strongroom/system` implements them. */
import type { DataResponse } from "@strongroom/logical";
import type { CoreRequest } from "../request/request.ts";
import type { CoreDependencies } from "./dependencies.ts";
import type { CoreServices } from "./services.ts";
import type { SystemBackend } from "./system-path.ts";

export interface Endpoints {
  /** Creates the backends of `sys/`, `auth/token/` and `identity/`. */
  backends(services: CoreServices): readonly SystemBackend[];
  /** Builds the response of `sys/metrics` for a listener that serves it without a token. */
  metrics(dependencies: CoreDependencies, request: CoreRequest): Promise<DataResponse>;
}
