import { LOG_LEVELS } from "@strongroom/runtime";
import type { FlagDeclaration, FlagsOf } from "../../input/flags.ts";

type Choice = Omit<FlagDeclaration, "help"> & { readonly kind: "string" };

export const LOG_LEVEL: Choice = { kind: "string", value: "LEVEL", values: LOG_LEVELS, default: "info" };
export const LOG_FORMAT: Choice = {
  kind: "string",
  value: "FORMAT",
  values: ["standard", "json"],
  default: "standard",
};

export const LOG_FLAGS: FlagsOf<"log-level" | "log-format", "string"> = {
  "log-level": { ...LOG_LEVEL, help: "Log level: debug, info, warn or error.", variable: "VAULT_LOG_LEVEL" },
  "log-format": { ...LOG_FORMAT, help: "Log format: standard or json.", variable: "VAULT_LOG_FORMAT" },
};
