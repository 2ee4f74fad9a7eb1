/** The protection of a folder as one object, and the request that changes it. */
import { type Api, type Call, remove, write } from "../api.ts";
import { checkPlan } from "../plan-check.ts";
import { named, type Protection, type Recipient, recipientOf, rehearsalFor } from "./share.ts";

export interface ProtectionChange {
  /** The names for the server. The present ones stay without them. */
  readonly approvers?: readonly string[] | undefined;
  readonly approvals?: number | undefined;
  readonly direct?: readonly string[] | undefined;
}

/** Returns the direct writers that still exist. */
export function directWriters({ direct }: Protection): readonly Recipient[] {
  return direct.filter(({ state }) => state !== "deleted").map(recipientOf);
}

/** Names a protection's direct writers in a sentence. */
export function directLine(protection: Protection): string {
  const writers = directWriters(protection).map(named);
  return writers.length === 0
    ? `Nobody writes directly in ${protection.folder}.`
    : `These write directly in ${protection.folder}: ${writers.join(", ")}.`;
}

/** Changes the protection in one request, so that its approvers decide about the whole. Without `change`, it ends it. */
export async function sendProtection(api: Api, folder: string, change?: ProtectionChange): Promise<void> {
  const path = pathOf(folder);
  await (change === undefined ? remove(api, path) : write(api, path, change));
}

/** Works like `checkPlan`, for the request of `sendProtection`. `recipients` are those that `change` names. */
export function planProtection(
  api: Api,
  folder: string,
  change?: ProtectionChange,
  recipients: readonly Recipient[] = [],
): Promise<readonly string[]> {
  const path = pathOf(folder);
  const call: Call = change === undefined ? { operation: "delete", path } : { operation: "update", path, body: change };
  return checkPlan(api, [call], { ...rehearsalFor(recipients), canWait: true });
}

/** A pass of a protection, as `sys/approvals` tells its approvers. */
export interface Emergency {
  readonly request_id: string;
  readonly time: string;
  readonly client: string;
  readonly reason: string;
  readonly request_operation: string;
  readonly request_path: string;
  readonly writes: number;
  readonly folders: readonly string[];
}

export function emergencyText(emergency: Emergency): string {
  const { time, client, reason, request_operation: operation, request_path: path, writes, folders } = emergency;
  const more = writes > 1 ? ` and ${writes - 1} more` : "";
  return `At ${time}, ${client} passed the protection of ${folders.join(" and ")} in an emergency: ${operation} ${path}${more}. Reason: ${JSON.stringify(reason)}`;
}

function pathOf(folder: string): string {
  return `sys/protections/${folder.slice(0, -1)}`;
}
