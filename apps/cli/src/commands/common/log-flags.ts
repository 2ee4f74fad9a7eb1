import { LOG_LEVELS } from "@strongroom/runtime";
import type { FlagsOf } from "../../input/flags.ts";

export const LOG_FLAGS: FlagsOf<"log-level" | "log-format", "string"> = {
  "log-level": {
    kind: "string",
    value: "LEVEL",
    values: LOG_LEVELS,
    help: "Log level: debug, info, warn or error.",
    default: "info",
    variable: "VAULT_LOG_LEVEL",
  },
  "log-format": {
    kind: "string",
    value: "FORMAT",
    values: ["standard", "json"],
    help: "Log format: standard or json.",
    default: "standard",
    variable: "VAULT_LOG_FORMAT",
  },
};
