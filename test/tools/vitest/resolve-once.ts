/**
 * Resolves each import once. Otherwise Node searches the disk for each of the thousands of import statements that a test
 * loads, and vitest reports each to its main process. Only watch mode needs all of those reports.
 */
import { type ResolveFnOutput, type ResolveHookSync, registerHooks } from "node:module";

const ROOT = new URL("../../../", import.meta.url).href;
const resolved = new Map<string, ResolveFnOutput>();

const resolve: ResolveHookSync = (specifier, context, nextResolve) => {
  const { parentURL = "", conditions } = context;
  const target = targetOf(specifier, parentURL);
  if (target === undefined) return nextResolve(specifier, context);
  const key = `${conditions.join()} ${target}`;
  const result = resolved.get(key) ?? nextResolve(specifier, context);
  resolved.set(key, result);
  return { ...result, shortCircuit: true };
};

/** Returns a name that means the same module in all of the repository's files, if the specifier has one. */
function targetOf(specifier: string, parentUrl: string): string | undefined {
  if (!parentUrl.startsWith(ROOT) || parentUrl.includes("/node_modules/")) return undefined;
  if (specifier.startsWith(".")) return new URL(specifier, parentUrl).href;
  return /^(?:node:|@strongroom\/)/.test(specifier) ? specifier : undefined;
}

if (process.env["VITEST_MODE"] !== "WATCH") registerHooks({ resolve });
