/** Requests and contexts for tests, as the core would make them. */

import { parseJson } from "@strongroom/json";
import { utf8 } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import type { Operation } from "../operation.ts";
import type { Caller, LogicalRequest, RequestContext } from "../request.ts";
import { MemoryLogicalStorage } from "./memory-logical-storage.ts";

export interface TestRequest {
  readonly operation: Operation;
  readonly path: string;
  /** JSON text of an object. */
  readonly body?: string;
  readonly rawBody?: Uint8Array;
  readonly query?: Readonly<Record<string, string>>;
  readonly contentType?: string;
  readonly remoteAddress?: string;
  readonly caller?: Caller;
}

/** A patch gets its content type by default. */
export function testRequest(request: TestRequest): LogicalRequest {
  const { operation, path, body, query, contentType, remoteAddress = "127.0.0.1", caller } = request;
  return {
    id: "6f0b6a3e-0000-4000-8000-000000000000",
    operation,
    path,
    query: new Map(Object.entries(query ?? {}).map(([name, value]) => [name, [value]])),
    body: body === undefined ? undefined : parseJson(utf8(body)).object(),
    contentType: contentType ?? (operation === "patch" ? "application/merge-patch+json" : undefined),
    remoteAddress,
    ...(request.rawBody && { rawBody: request.rawBody }),
    ...(caller === undefined ? undefined : { caller }),
  };
}

/** Midnight, 1 January 2030, in an empty mount. Each context restarts the entropy. */
export function testContext(overrides: Partial<RequestContext> = {}): RequestContext {
  const { nowMs = Date.UTC(2030, 0, 1) } = overrides;
  return {
    storage: new MemoryLogicalStorage(),
    nowMs,
    presentMs: () => Number(nowMs),
    entropy: new SeededRandom(1),
    mount: {
      path: "mount/",
      type: "test",
      accessor: "test_00000000",
      uuid: "00000000-0000-4000-8000-000000000000",
      options: new Map(),
      config: { defaultLeaseTtlSeconds: 0, maxLeaseTtlSeconds: 0 },
    },
    ...overrides,
  };
}
