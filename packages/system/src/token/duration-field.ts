/** Duration fields of a token. Clients also send them empty: "" and null mean none. */
import { invalidField, type JsonNode, parseDuration } from "@strongroom/logical";

/**
 * Reads a duration in whole seconds, 0 for none. Throws `LogicalError` for invalid and negative durations, and below
 * one second.
 */
export function durationField(name: string, node: JsonNode | undefined): number {
  if (node === undefined || node.isNull()) return 0;
  const text = node.asString() ?? node.asNumberText() ?? "?";
  if (text === "" || text === "0") return 0;
  const seconds = parseDuration(text);
  if (seconds === undefined) throw invalidField(`${name} must be a duration, such as 90 or "1h30m"`);
  if (seconds < 0) throw invalidField(`${name} must be positive`);
  if (seconds === 0 && !/^0[a-z]*$/.test(text)) throw invalidField(`${name} must not be less than a second`);
  return seconds;
}
