/** Tells which parts of a configuration a reload cannot apply. */
import { isDeepStrictEqual } from "node:util";
import type { AgentConfig } from "./agent-config.ts";

const BLOCKS: Readonly<Record<Exclude<keyof AgentConfig, "warnings">, string>> = {
  cluster: "vault",
  autoAuth: "auto_auth",
  templates: "template",
  envTemplates: "env_template",
  templateSettings: "template_config",
  exec: "exec",
  rollout: "rollout",
  listeners: "listener",
  tokenUse: "use_auto_auth_token",
  prependsNamespace: "api_proxy",
  cache: "cache",
  exitAfterAuth: "exit_after_auth",
  pidFile: "pid_file",
  readyFile: "ready_file",
  log: "the log's format or file",
};

/** Returns the names of the blocks and keys that differ. The log level does not count, since a reload applies it. */
export function changedBlocks(running: AgentConfig, read: AgentConfig): readonly string[] {
  const next = { ...read, log: { ...read.log, level: running.log.level } };
  const members = Object.keys(BLOCKS) as (keyof typeof BLOCKS)[];
  return members.filter((member) => !isDeepStrictEqual(running[member], next[member])).map((member) => BLOCKS[member]);
}
