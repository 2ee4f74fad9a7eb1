/** The flags that the long-running commands of this group share. */
import { type Logger, lineLogger, logLevelOf } from "@strongroom/runtime";
import { LocalError } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import { fromEnvironment } from "../../input/environment.ts";
import type { FlagsOf, FlagValues } from "../../input/flags.ts";
import { LOG_FLAGS } from "../common/log-flags.ts";

export const PROGRAM_FLAGS: FlagsOf<"health-address" | "log-level" | "log-format", "string"> = {
  "health-address": {
    kind: "string",
    value: "HOST:PORT",
    help: "Serve /healthz, /readyz and /metrics over plain HTTP. :8080 listens on all addresses.",
  },
  ...LOG_FLAGS,
};

export const ACCESS_FLAGS: FlagsOf<"kubeconfig" | "context", "string"> = {
  kubeconfig: {
    kind: "string",
    value: "FILE",
    help: "The kubeconfig to use.",
    default: "~/.kube/config, or else the pod's service account",
    variable: "KUBECONFIG",
  },
  context: { kind: "string", value: "NAME", help: "The context of the kubeconfig.", default: "its current one" },
};

/** Returns the options of `runProgram`. Throws `LocalError`. */
export function programOptions(
  { terminal, environment }: Context,
  flags: FlagValues<typeof PROGRAM_FLAGS>,
): { readonly logger: Logger; readonly healthAddress: string | undefined } {
  const level = logLevelOf(flags["log-level"] ?? fromEnvironment(environment, "LOG_LEVEL") ?? "info");
  if (level === undefined) throw new LocalError("Invalid log level: use debug, info, warn or error.");
  const format = flags["log-format"] ?? fromEnvironment(environment, "LOG_FORMAT") ?? "standard";
  if (format !== "standard" && format !== "json") throw new LocalError("Invalid log format: use standard or json.");
  const logger = lineLogger({ level, format, write: (line) => terminal.error(line) });
  return { logger, healthAddress: flags["health-address"] };
}
