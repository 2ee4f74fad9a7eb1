/** The key services of a node's configuration, which connect when they are first used. */
import type { ChildProcess } from "node:child_process";
import { createKeyWrap } from "@strongroom/barrier";
import { startOwnProcess } from "@strongroom/os/release";
import { type Clock, type Entropy, type Logger, present, type Timers } from "@strongroom/runtime";
import { KEY_SERVICE_KINDS, KeyServiceSettings, KeyServices } from "@strongroom/seal";
import type { NodeSealConfig } from "../config/index.ts";

export function openKeyServices(
  { keyServices, sharesOpen }: NodeSealConfig,
  parts: { readonly clock: Clock; readonly timers: Timers; readonly entropy: Entropy; readonly logger: Logger },
): KeyServices {
  const configured = keyServices.map(({ type, name, disabled, settings }) => {
    const { connect } = present(KEY_SERVICE_KINDS.get(type), "the configuration has known kinds only");
    const tools = { ...parts, settings: new KeyServiceSettings(settings, process.env), startPkcs11Process };
    return { type, name, disabled, connect: () => connect(tools) };
  });
  return new KeyServices(configured, { keyWrap: createKeyWrap(parts), timers: parts.timers, sharesOpen });
}

function startPkcs11Process(): ChildProcess {
  const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";
  const entry = new URL(`../threads/pkcs11-process.${extension}`, import.meta.url);
  return startOwnProcess(entry, ["--disable-warning=ExperimentalWarning"]);
}
