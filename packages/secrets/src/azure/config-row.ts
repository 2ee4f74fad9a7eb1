/** The stored credentials of the mount. */
import type {
  AzureApplication,
  AzureAssignments,
  AzureDirectory,
  RotationState,
  Work,
} from "@strongroom/cloud/engines";
import { type AzureAccess, azureEndpoint } from "@strongroom/cloud/providers";
import { refused, SingleRow } from "@strongroom/logical";
import { RetiredSettings } from "../common/retired-settings.ts";

export interface ConfigRow extends AzureAccess, RotationState {
  readonly subscription_id: string;
  /** The lifetime of a rotated secret, in seconds. */
  readonly root_password_ttl: number;
}

export interface Azure {
  readonly directory: AzureDirectory;
  readonly assignments: AzureAssignments;
}

/** Returns the clients for one request or job. */
export type Connect = (access: AzureAccess, work: Work) => Azure;

export const CONFIG: SingleRow<ConfigRow> = new SingleRow({ path: "config", format: 1 });

/** Another application may be one of another tenant, or not own the leased applications. */
export const RETIRED: RetiredSettings<ConfigRow> = new RetiredSettings<ConfigRow>({
  read: (storage) => CONFIG.read(storage),
  serverOf: (config) => `${config.tenant_id} ${config.client_id} ${azureEndpoint(config, "graph")}`,
});

/** Throws `LogicalError` for the engine's own application: its password would give a client all rights of the engine. */
export function refuseOwnApplication({ client_id }: AzureAccess, { clientId }: AzureApplication): void {
  if (clientId.toLowerCase() === client_id.toLowerCase())
    throw refused("the application is the engine's own: give the role another one");
}
