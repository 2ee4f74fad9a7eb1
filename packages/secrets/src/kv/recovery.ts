/** A recovery that first compares the secret with today's value. The client needs no right to read either. */

import { canonicalJson, parseExactly } from "@strongroom/json/exact";
import { invalid, type LogicalResponse } from "@strongroom/logical";
import { equalBytes, fromUtf8 } from "@strongroom/runtime";

type Found = "different" | "equal" | "missing";

const WRITES: ReadonlyMap<string, readonly Found[]> = new Map([
  ["plan", []],
  ["missing", ["missing"]],
  ["changed", ["missing", "different"]],
]);

interface Values {
  readonly saved: Uint8Array;
  /** Returns undefined if the secret has no value now. */
  current(): Uint8Array | undefined;
}

/** Without a mode, it writes in any case. Throws `LogicalError` for an unknown mode. */
export async function recoverIf(
  mode: string | undefined,
  values: Values,
  write: () => LogicalResponse | Promise<LogicalResponse>,
): Promise<LogicalResponse> {
  if (mode === undefined) return write();
  const writes = WRITES.get(mode);
  if (writes === undefined)
    throw invalid(`the mode after the snapshot's id must be one of ${[...WRITES.keys()].join(", ")}`);
  const current = values.current();
  const found = current === undefined ? "missing" : isEqual(current, values.saved) ? "equal" : "different";
  const written = writes.includes(found);
  const warnings = written ? (await write()).warnings : undefined;
  return { kind: "data", data: { found, written }, ...(warnings && { warnings }) };
}

function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  const canonical = (json: Uint8Array): string => canonicalJson(parseExactly(fromUtf8(json)));
  return equalBytes(a, b) || canonical(a) === canonical(b);
}
