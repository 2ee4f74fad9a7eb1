/** Reads and lists that the server makes for itself. They are no requests: no policy decides, and nothing is audited. */
import {
  callOf,
  type LogicalResponse,
  type MountInfo,
  presentAt,
  type RequestContext,
  runCall,
} from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf } from "../common/namespace.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import type { SystemBackend } from "../endpoint/system-path.ts";
import type { Mount } from "../mounts/mount-table.ts";
import type { CoreRequest } from "../request/request.ts";
import { engineContextOf, type InspectorServices } from "./stored-object.ts";

/** Takes a path below the mount. It skips the operation's `prepare`, so it calls no other system. */
type OwnRead = (operation: "read" | "list", path: string) => Promise<LogicalResponse>;

interface Reader {
  readonly services: InspectorServices;
  /** It is in the mount's namespace whenever the result is called. */
  readonly tx: Transaction;
  readonly nowMs: number;
}

const REQUEST = { id: "", remoteAddress: "", query: new Map<string, string[]>() };
const NO_BODY = { body: undefined, contentType: undefined };

export function ownReadOf(reader: Reader, mount: Mount | SystemBackend): OwnRead {
  const { backend } = mount;
  const context = "entry" in mount ? engineContextOf(reader, mount) : systemContext(reader, mount.mount);
  return async (operation, path) =>
    runCall(callOf(backend.route(path), { ...REQUEST, ...NO_BODY, operation, path }), context);
}

function systemContext({ services, tx, nowMs }: Reader, mount: MountInfo): RequestContext {
  const { entropy, store } = services.dependencies;
  const request: CoreRequest = {
    ...REQUEST,
    operation: "read",
    path: mount.path,
    namespace: "",
    deadlineMs: Number.POSITIVE_INFINITY,
  };
  const presentMs = () => presentAt(store, nowMs);
  const namespace = namespaceOf(tx);
  return new SystemContext({ namespace, nowMs, presentMs, mount, entropy, request, transaction: tx, pacer: tx.pacer });
}
