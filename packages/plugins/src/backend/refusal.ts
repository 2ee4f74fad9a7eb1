/** Gives the errors of a plugin the statuses that they have in Vault. */
import type { JsonNode } from "@strongroom/json";
import type { PluginFailure } from "@strongroom/logical";
import type { ProtoError } from "@strongroom/proto/plugins";

export const ERROR_TYPE = {
  user: 1,
  coded: 3,
  badRequest: 4,
  unsupportedOperation: 5,
  unsupportedPath: 6,
  invalidRequest: 7,
  permissionDenied: 8,
} as const;

const STATUS_OF_TYPE: ReadonlyMap<number, number> = new Map([
  [ERROR_TYPE.badRequest, 400],
  [ERROR_TYPE.unsupportedOperation, 405],
  [ERROR_TYPE.unsupportedPath, 404],
  [ERROR_TYPE.invalidRequest, 400],
  [ERROR_TYPE.permissionDenied, 403],
]);

const WRONG_CREDENTIALS = "invalid credentials";

/** These errors of the SDK have no type in the protocol, so only their text arrives. */
const STATUS_OF_TEXT: ReadonlyMap<string, number> = new Map([
  [WRONG_CREDENTIALS, 400],
  ["permission denied", 403],
  ["functionality on this path has been removed", 404],
  ["upstream rate limited", 502],
]);

const MAX_MESSAGE_LENGTH = 8192;

/** Returns the text of data that stands for an error: `error` alone, or beside `data`. */
export function errorTextIn(data: JsonNode | undefined): string | undefined {
  const error = data?.get("error");
  if (data === undefined || error === undefined || error.isNull()) return undefined;
  const others = data.members().filter(({ key }) => key !== "error");
  const isError = others.every(({ key, value }) => key === "data" && !value.isNull());
  return isError ? (error.asString() ?? "") : undefined;
}

/** `otherwise` is the status of an error that has none of its own. */
export function refusalOf(error: ProtoError | undefined, text: string | undefined, otherwise: number): PluginFailure {
  return {
    kind: "error",
    reason: error?.errMsg === WRONG_CREDENTIALS ? "wrong-credentials" : "refused",
    status: (error && statusOf(error)) ?? otherwise,
    message: shortened(text || error?.errMsg || "the plugin has refused the request without a reason"),
  };
}

export function shortened(text: string): string {
  return text.length <= MAX_MESSAGE_LENGTH ? text : `${text.slice(0, MAX_MESSAGE_LENGTH).toWellFormed()}…`;
}

function statusOf({ errType, errCode, errMsg }: ProtoError): number | undefined {
  if (errType === ERROR_TYPE.coded) return errCode >= 400n && errCode <= 599n ? Number(errCode) : 500;
  return STATUS_OF_TYPE.get(errType) ?? STATUS_OF_TEXT.get(errMsg);
}
