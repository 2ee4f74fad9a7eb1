/** The name that a consumer gives itself. */
import { type ConsumerName, type Fields, invalidField } from "@strongroom/logical";

export const CONSUMER_FIELDS = {
  host: { type: "string", description: "The consumer's host or pod.", default: "" },
  instance: { type: "string", description: "Tells the consumers of one host apart.", default: "" },
} as const;

const LENGTH_MAX = 253;

/** Throws `LogicalError`. Operators read these names in terminals and logs, so they have no control characters. */
export function consumerNameOf(fields: Pick<Fields<typeof CONSUMER_FIELDS>, "get">): ConsumerName {
  return { host: printable("host", fields.get("host")), instance: printable("instance", fields.get("instance")) };
}

export function printable(field: string, text: string): string {
  if (text !== "" && text.length <= LENGTH_MAX && !/[\p{C}\p{Zl}\p{Zp}]/u.test(text)) return text;
  throw invalidField(`${field} must have 1 to ${LENGTH_MAX} printable characters`);
}
