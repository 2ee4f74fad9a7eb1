/** `KvService`: each method is one request to the corresponding path of the HTTP API. */
import type { CoreResult } from "@strongroom/core";
import { DEFAULT_JSON_LIMITS, isMembers, type JsonValue, LogicalError, parseJson, RawJson } from "@strongroom/logical";
import {
  create,
  type GetError,
  GetErrorSchema,
  type GetResponse,
  GetResponseSchema,
  type KvService,
  type PutManyRequest,
  type PutRequest,
  type Version,
  VersionSchema,
} from "@strongroom/proto";
import { assert, concatBytes, utf8 } from "@strongroom/runtime";
import { BadTargetError } from "../http/request-target.ts";
import { statusOfCode } from "../status.ts";
import type { Call, CoreCaller, RequestParts } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { GrpcRefusal } from "./errors.ts";
import {
  dataOf,
  entriesOf,
  flagMember,
  listMember,
  type Members,
  numberMember,
  objectMember,
  textList,
  textMap,
  textMember,
  timeMember,
} from "./members.ts";
import { mountedPath, mountPathOf, secretPath } from "./paths.ts";

export function kvHandlers(core: CoreCaller): Handlers<typeof KvService> {
  /** Only a versioned KV engine returns the data that these messages need. */
  const send = (call: Call, { mount }: { readonly mount: string }, request: RequestParts): Promise<CoreResult> =>
    core.call(call, { ...request, engine: { mountPath: mountPathOf(mount), type: "kv", version: "2" } });

  return {
    async get(request, call) {
      const path = secretPath(request.mount, "data", request.path);
      const query = request.version === undefined ? undefined : new Map([["version", [String(request.version)]]]);
      const result = await send(call, request, { operation: "read", path, ...(query && { query }) });
      return secretOf(found(result));
    },

    async getMany(request, call) {
      const mountPath = mountPathOf(request.mount);
      const body = utf8(JSON.stringify({ paths: request.paths.map((path) => `${mountPath}data/${path}`) }));
      const batch = await send(call, request, { operation: "update", path: "sys/batch-read", body });
      const results = listMember(dataOf(batch), "results").map(({ data, error }, index) => ({
        path: request.paths[index] ?? "",
        ...(isMembers(data) && { secret: secretOf(data) }),
        ...(isMembers(error) && { error: errorOf(error) }),
      }));
      return { results };
    },

    async put(request, call) {
      const path = secretPath(request.mount, "data", request.path);
      const { requestId: idempotencyKey } = request;
      const result = await send(call, request, { operation: "update", path, body: putBody(request), idempotencyKey });
      return { version: versionOf(found(result)) };
    },

    async putMany(request, call) {
      const { mount, writes, requestId: idempotencyKey } = request;
      if (new Set(writes.map(({ path }) => path)).size < writes.length) {
        throw new LogicalError("invalid_request", "a path occurs twice in writes");
      }
      const members = writes.flatMap((write, index) => memberOf(mount, write, index));
      const body = concatBytes([utf8('{"writes":{'), ...members, utf8("}}")]);
      const batch = await send(call, request, { operation: "update", path: "sys/batch-write", body, idempotencyKey });
      const versions = listMember(dataOf(batch), "results").map((result) => {
        const written = objectMember(result, "data");
        return version(numberMember(written, "version"), written, {});
      });
      return { versions };
    },

    async list(request, call) {
      const directory = request.path === "" || request.path.endsWith("/") ? request.path : `${request.path}/`;
      const path = mountedPath(request.mount, "metadata", directory);
      const result = await send(call, request, { operation: "list", path });
      if (result.kind === "not-found") return {};
      return { keys: textList(found(result), "keys") };
    },

    async delete(request, call) {
      const { requestId: idempotencyKey, versions } = request;
      if (versions.length === 0) {
        const path = secretPath(request.mount, "data", request.path);
        await send(call, request, { operation: "delete", path, idempotencyKey });
      } else {
        const path = secretPath(request.mount, "delete", request.path);
        const body = utf8(`{"versions":[${versions.join(",")}]}`);
        await send(call, request, { operation: "update", path, body, idempotencyKey });
      }
      return {};
    },

    async getMetadata(request, call) {
      const path = secretPath(request.mount, "metadata", request.path);
      const answer = found(await send(call, request, { operation: "read", path }));
      return {
        currentVersion: BigInt(numberMember(answer, "current_version")),
        oldestVersion: BigInt(numberMember(answer, "oldest_version")),
        createdTime: timeMember(answer, "created_time"),
        updatedTime: timeMember(answer, "updated_time"),
        maxVersions: BigInt(numberMember(answer, "max_versions")),
        casRequired: flagMember(answer, "cas_required"),
        deleteVersionAfter: textMember(answer, "delete_version_after"),
        customMetadata: textMap(answer, "custom_metadata"),
        versions: entriesOf(answer, "versions")
          .map(([number, version]) => listedVersion(Number(number), version))
          .sort((a, b) => Number(a.number - b.number)),
      };
    },
  };
}

/** Builds one member of a batch's `writes`. Its errors name the write, as those of the core do. */
function memberOf(mount: string, write: PutManyRequest["writes"][number], index: number): Uint8Array[] {
  try {
    return [utf8(`${index === 0 ? "" : ","}${JSON.stringify(secretPath(mount, "data", write.path))}:`), putBody(write)];
  } catch (error) {
    const naming = (message: string): string => `${message} (write ${index + 1})`;
    if (error instanceof BadTargetError) throw new BadTargetError(naming(error.message));
    throw error instanceof LogicalError ? new LogicalError(error.code, naming(error.message)) : error;
  }
}

/**
 * Builds the body. `data` must be a complete JSON object, because it is inserted between other members and must not be
 * able to close the body and open another.
 */
function putBody({ data, cas }: Pick<PutRequest, "data" | "cas">): Uint8Array {
  if (parseJson(data, DEFAULT_JSON_LIMITS).object() === undefined) {
    throw new LogicalError("invalid_request", "data must be a JSON object");
  }
  const options = cas === undefined ? "" : `"options":{"cas":${cas}},`;
  return concatBytes([utf8(`{${options}"data":`), data, utf8("}")]);
}

/** Members of the response, also for a deleted version, for which HTTP returns 404 and a body. */
function found(result: CoreResult): Members {
  if (result.kind === "not-found") throw new GrpcRefusal("not_found", "there is no such secret or version");
  return dataOf(result);
}

function secretOf(answer: Members): GetResponse {
  const data = answer["data"];
  assert(data === null || data instanceof RawJson, "a secret's data is kept as bytes");
  const version = versionOf(objectMember(answer, "metadata"));
  return create(GetResponseSchema, data === null ? { version } : { version, data: data.bytes });
}

function errorOf(error: Members): GetError {
  const code = textMember(error, "code");
  return create(GetErrorSchema, { code, message: textMember(error, "message"), status: statusOfCode(code).grpc });
}

function versionOf(metadata: Members): Version {
  return version(numberMember(metadata, "version"), metadata, textMap(metadata, "custom_metadata"));
}

function listedVersion(number: number, value: JsonValue): Version {
  assert(isMembers(value), "a version is an object");
  return version(number, value, {});
}

function version(number: number, times: Members, customMetadata: Record<string, string>): Version {
  const deletion = textMember(times, "deletion_time");
  return create(VersionSchema, {
    number: BigInt(number),
    createdTime: timeMember(times, "created_time"),
    ...(deletion === "" ? undefined : { deletionTime: timeMember(times, "deletion_time") }),
    destroyed: flagMember(times, "destroyed"),
    customMetadata,
  });
}
