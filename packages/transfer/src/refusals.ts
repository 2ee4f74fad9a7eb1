/** Predicts what a Strongroom server will refuse, from what a plan knows: names and settings, but no values. */
import { checkPath, LogicalError } from "@strongroom/logical";
import { PolicyParseError, parsePolicy, requirePolicyName } from "@strongroom/policy";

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
