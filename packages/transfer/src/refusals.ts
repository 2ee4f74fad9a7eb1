/** Predicts what a Strongroom server will refuse, from what a plan knows: names and settings, but no values. */
import { checkPath, LogicalError } from "@strongroom/logical";
import { PolicyParseError, parsePolicy, requirePolicyName } from "@strongroom/policy";
import { type Body, type Item, isConnection } from "./import/kind.ts";
import { POLICY } from "./import/system-kinds.ts";

/** Returns the reason for which the write of an object with these fields will be refused, or undefined. */
export async function predictedWriteRefusal(item: Item, fields: Body): Promise<string | undefined> {
  const { kind, namespace, name, path } = item;
  const refusal = predictedRefusal(
    path.slice(namespace.length),
    kind === POLICY ? String(fields["policy"]) : undefined,
  );
  // Only a plugin can judge its own settings.
  if (refusal !== undefined || !isConnection(item) || item.plugin !== undefined) return refusal;
  // Only a plan with a connection loads the drivers.
  const { connectionRefusal } = await import("@strongroom/secrets/connection-check");
  return connectionRefusal(name, fields);
}

/** Returns the reason for which the path or the text of a policy will be refused, or undefined. */
export function predictedRefusal(path: string, policy?: string): string | undefined {
  if (/[\p{Cf}\p{Zl}\p{Zp}\p{Cc}]/u.test(path)) return "the path contains an invisible character";
  try {
    checkPath(path);
    if (policy !== undefined) parsePolicy(requirePolicyName(path.split("/").slice(3).join("/")), policy);
    return undefined;
  } catch (error) {
    if (error instanceof LogicalError || error instanceof PolicyParseError) return error.message;
    throw error;
  }
}
