import type { CoreDependencies } from "@strongroom/core";
import { locationOf } from "../config/bucket-config.ts";
import type { BackupsConfig } from "../config/index.ts";

/** Gives core the schedule that a `backups` block describes, each time with the present credentials. */
export function configuredBackups(config: BackupsConfig | undefined): CoreDependencies["configuredBackups"] {
  if (config === undefined) return undefined;
  return async () => ({
    intervalSeconds: config.intervalSeconds,
    retain: config.retain,
    logWindowSeconds: config.logWindowSeconds || undefined,
    destination: { type: "aws-s3", ...(await locationOf(config)) },
  });
}
