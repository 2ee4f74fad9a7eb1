/** Tells approvers that a client has passed their protection in an emergency: by a row that their list shows, and by the webhook. */
import { enclosingOwner, inNamespace, namespaceOf } from "@strongroom/core/common";
import type { EmergencyPass, Requester } from "@strongroom/core/endpoint";
import type { Identity } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import { pathOfFolder } from "@strongroom/core/shares";
import { expiringRows, formatTimestamp, type JobKind, JsonRow, type Operation } from "@strongroom/logical";
import type { Factor } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { HeldRequests, isMember, type RequestServices } from "./held-requests.ts";
import { queueNotice } from "./notices.ts";
import { NOTICES } from "./request-rows.ts";

interface Emergency {
  readonly requestId: string;
  readonly timeMs: number;
  /** The name of the client's entity, or else of its token. */
  readonly client: string;
  readonly entityId: string;
  readonly reason: string;
  /** The first write. */
  readonly operation: Operation | "help";
  readonly path: string;
  readonly writes: number;
  readonly folders: readonly string[];
  readonly factors: readonly Factor[];
}

const FOLDER = "approval-emergency/";
const ROW = new JsonRow<Emergency>("a pass in an emergency", { version: 1 });
const KEPT_MS = 7 * 86_400_000;
/** Names begin with the time that is left until this one, so that the newest comes first. */
const LAST_MS = 0xffff_ffff_ffff;
const MOST_SEARCHED = 1000;
const MOST_LISTED = 100;

export const EMERGENCY_JOBS: JobKind<unknown> = {
  ...expiringRows(FOLDER, (_name, row) => ROW.decode(row).timeMs + KEPT_MS),
  apply(storage, name) {
    storage.delete(FOLDER + name);
    storage.delete(`${NOTICES}${name}-emergency`);
  },
};

/** Implements `Gatekeeper.reportEmergency`. Each namespace with a protection gets one row. */
export function reportEmergency(
  { services, tx, nowMs, bearer: { entry, identity } }: Requester<RequestServices>,
  requestId: string,
  passes: readonly EmergencyPass[],
): void {
  const moment = { transaction: tx, nowMs };
  const home = present(enclosingOwner(namespaceOf(tx), entry), "a token works in its namespace and below");
  const client = identity.entity ? new HeldRequests(services, moment, home).nameOf(identity.entity) : entry.displayName;
  const met = passes.flatMap((pass) => pass.protections.map((protection) => ({ pass, protection })));
  for (const [namespace, all] of Map.groupBy(met, ({ protection }) => protection.namespace)) {
    const requests = new HeldRequests(services, moment, namespace);
    const { reason, operation, path } = present(all[0], "a group has a member").pass;
    const factors = new Map(all.map(({ protection }) => [pathOfFolder(protection), protection.factor]));
    const emergency: Emergency = {
      requestId,
      timeMs: requests.nowMs,
      client,
      entityId: entry.entityId,
      reason,
      operation,
      path,
      writes: new Set(all.map(({ pass }) => pass)).size,
      folders: [...factors.keys()],
      factors: [...factors.values()],
    };
    const name = `${(LAST_MS - requests.nowMs).toString(16)}-${requestId}`;
    inNamespace(tx, namespace, () => {
      ROW.write(requests.view, FOLDER + name, emergency);
      queueNotice(requests, name, "emergency", () => bodyOf(emergency));
    });
  }
}

/** Returns the latest passes of the protections that an identity approves for, newest first. */
export async function emergenciesFor({ view, tx, nowMs }: HeldRequests, identity: Identity): Promise<JsonMembers[]> {
  const found: JsonMembers[] = [];
  for (const row of await view.walk(FOLDER, { limit: MOST_SEARCHED })) {
    await tx.pacer.step();
    const emergency = ROW.decode(row.value());
    if (found.length === MOST_LISTED || emergency.timeMs + KEPT_MS <= nowMs) break;
    if (emergency.factors.some((factor) => isMember(identity, factor))) found.push(bodyOf(emergency));
  }
  return found;
}

function bodyOf({ requestId, timeMs, client, entityId, reason, operation, path, writes, folders }: Emergency) {
  return {
    request_id: requestId,
    time: formatTimestamp(timeMs),
    client,
    entity_id: entityId,
    reason,
    request_operation: operation,
    request_path: path,
    writes,
    folders,
  };
}
