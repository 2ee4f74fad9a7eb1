/** All paths of a mount without versions: the body of a write is the secret, and replaces the previous one. */
import {
  definePath,
  invalid,
  isScan,
  type JsonNode,
  type LogicalRequest,
  type LogicalResponse,
  listResponse,
  type PathDefinition,
  parseDuration,
  parseJson,
  RawJson,
  type RequestContext,
  STORED_JSON_LIMITS,
  scanNames,
} from "@strongroom/logical";
import { keysBetween, logPlain } from "./logged-secret.ts";
import { listPlain, readPlain, writePlain } from "./plain-rows.ts";
import { recoverIf } from "./recovery.ts";
import { asFolder, PATH_FIELD, readableKey, secretKey } from "./secret-key.ts";
import { deletePlainSecret, TRASHED_PLAIN } from "./trashed-secret.ts";

export const pathPlain: PathDefinition = definePath({
  pattern: "*path",
  object: { noun: "secret", list: "*path" },
  effect: "secret",
  fields: { path: PATH_FIELD },
  takesArbitraryInput: true,
  batchable: true,
  trash: TRASHED_PLAIN,
  comparison: { contents: true },
  operations: {
    read: {
      summary: "Read a secret.",
      waitsOnlyForItsRows: true,
      handler: (context, _request, fields) => read(context, readableKey(fields)),
    },
    list: {
      summary: "List the secrets and folders below a path.",
      scans: true,
      handler: async ({ storage }, request, fields) => {
        const prefix = asFolder(fields.get("path"));
        const list = (folder: string): Promise<string[]> => listPlain(storage, prefix + folder);
        return listResponse(await (isScan(request) ? scanNames(list) : list("")));
      },
    },
    create: { summary: "Write a secret.", handler: (c, request, fields) => write(c, request, secretKey(fields)) },
    update: { summary: "Write a secret anew.", handler: (c, request, fields) => write(c, request, secretKey(fields)) },
    delete: {
      summary: "Delete a secret. The trash keeps it, by default for seven days.",
      handler: (context, _request, fields) => {
        const { storage, nowMs } = context;
        const name = secretKey(fields);
        if (readPlain(storage, name) === undefined) return { kind: "empty" };
        deletePlainSecret(context, name);
        storage.announce?.([{ name, kind: "delete", operation: "delete" }], nowMs);
        logPlain(context, name, () => ({ operation: "delete" }));
        return { kind: "empty" };
      },
    },
  },
  snapshots: {
    recover(past, source) {
      const saved = readPlain(past.storage, secretKey(source));
      if (saved === undefined) return undefined;
      return (context, target, mode) => {
        const key = secretKey(target);
        const values = { saved: saved.json, current: () => readPlain(context.storage, key)?.json };
        return recoverIf(mode, values, () => store(context, key, saved.json));
      };
    },
  },
  existence: ({ storage }, _request, fields) => readPlain(storage, secretKey(fields)) !== undefined,
  synopsis: "A secret without versions: each write replaces its JSON object.",
  description:
    'The duration in a member "ttl", or else "lease", is shown as the lease\'s duration; nothing ends by it.',
});

function read({ storage, mount }: RequestContext, key: string | undefined): LogicalResponse {
  const plain = key === undefined ? undefined : readPlain(storage, key);
  if (plain === undefined) return { kind: "not-found" };
  const secret = parseJson(plain.json, STORED_JSON_LIMITS).object();
  const duration = secret?.get("ttl") ?? secret?.get("lease");
  return {
    kind: "data",
    data: new RawJson(plain.json),
    ttlSeconds: secondsOf(duration) ?? mount.config.defaultLeaseTtlSeconds,
  };
}

function write(context: RequestContext, { body }: LogicalRequest, key: string): LogicalResponse {
  if (body === undefined || body.members().length === 0) throw invalid("missing data fields");
  return store(context, key, body.bytes());
}

function store(context: RequestContext, key: string, json: Uint8Array): LogicalResponse {
  const { storage, nowMs } = context;
  logPlain(context, key, () => ({ operation: "write", ...keysBetween(readPlain(storage, key)?.json, json) }));
  writePlain(storage, key, json, nowMs);
  storage.announce?.([{ name: key, kind: "put", operation: "write" }], nowMs);
  return { kind: "empty" };
}

function secondsOf(node: JsonNode | undefined): number | undefined {
  const text = node?.asString() ?? node?.asNumberText();
  const seconds = text === undefined ? undefined : parseDuration(text);
  return seconds === undefined || seconds < 0 ? undefined : seconds;
}
