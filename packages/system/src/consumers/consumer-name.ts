/** The names that a consumer gives: its own, and those of its secrets. */
import { type ConsumerName, checkPath, type Fields, invalidField } from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";

export const CONSUMER_FIELDS = {
  host: { type: "string", description: "The consumer's host or pod.", default: "" },
  instance: { type: "string", description: "Tells the consumers of one host apart.", default: "" },
} as const;

/** The process of a report that names none. */
export const FIRST_PROCESS = "1";

const LENGTH_MAX = 253;
/** These leave room for the segments that a report's row adds to the name of its secret. */
const PATH_BYTES_MAX = 4000;
const PATH_SEGMENTS_MAX = 64;

/** Throws `LogicalError`. Operators read these names in terminals and logs, so they have no control characters. */
export function consumerNameOf(fields: Pick<Fields<typeof CONSUMER_FIELDS>, "get">): ConsumerName {
  return { host: printable("host", fields.get("host")), instance: printable("instance", fields.get("instance")) };
}

/** Throws `LogicalError`. */
export function processOf(given: string): Pick<ConsumerName, "process"> {
  return given === "" || given === FIRST_PROCESS ? {} : { process: printable("process", given) };
}

/** Parses a value of `CONSUMER_HEADER`. Returns undefined if it is no name. */
export function consumerNamed(header: string | undefined): ConsumerName | undefined {
  if (header === undefined) return undefined;
  return orUndefined(() => {
    const [host = "", instance = "", process = "", ...rest] = header.split("/").map(decodeURIComponent);
    if (rest.length > 0) return undefined;
    return { host: printable("host", host), instance: printable("instance", instance), ...processOf(process) };
  });
}

export function displayName({ host, instance, process }: ConsumerName): string {
  return `${host}/${instance}${process === undefined ? "" : `#${process}`}`;
}

/** The names by which an operator can forget a consumer. */
export function namesOfConsumer({ host, instance, process = FIRST_PROCESS }: ConsumerName): readonly string[] {
  return [host, `${host}/${instance}`, `${host}/${instance}#${process}`];
}

/** Throws `LogicalError`. */
export function checkedPath(path: string): string {
  checkPath(path);
  if (path !== "" && Buffer.byteLength(path) <= PATH_BYTES_MAX && path.split("/").length < PATH_SEGMENTS_MAX)
    return path;
  throw invalidField(`a path must have 1 to ${PATH_BYTES_MAX} bytes and fewer than ${PATH_SEGMENTS_MAX} segments`);
}

export function printable(field: string, text: string): string {
  if (text !== "" && text.length <= LENGTH_MAX && !/[\p{C}\p{Zl}\p{Zp}]/u.test(text)) return text;
  throw invalidField(`${field} must have 1 to ${LENGTH_MAX} printable characters`);
}
