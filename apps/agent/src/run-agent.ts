/** Runs the agent or the proxy as this process: with its configuration, its log and its signals. */

import { claimConsumerName } from "@strongroom/delivery/host";
import { ConfigError, readConfigFiles } from "@strongroom/hcl/config";
import { onSignals } from "@strongroom/os";
import { asError, type Logger, lineLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { Agent } from "./agent.ts";
import { AgentMetrics } from "./agent-metrics.ts";
import { type AgentConfig, type ConfigContext, type ConfigSource, parseAgentConfig } from "./config/agent-config.ts";
import { changedBlocks } from "./config/changed-blocks.ts";
import { LogFile } from "./host/log-file.ts";

export interface AgentOptions extends ConfigContext {
  /** Files or folders. Without any, the configuration comes from a variable. */
  readonly configPaths: readonly string[];
  /** The forward proxy of `VAULT_PROXY_ADDR`. */
  readonly proxy?: URL | undefined;
  readonly writeLog: (line: string) => void;
}

/** Vault's injector sets the second. */
const CONFIG_VARIABLES = ["STRONGROOM_AGENT_CONFIG", "VAULT_CONFIG"];

/** Returns the exit code after a signal, or when the work is done. Throws if the configuration or the log file cannot be used. */
export async function runAgent(options: AgentOptions): Promise<number> {
  const config = parseAgentConfig(configSources(options), options);
  const file = config.log.file && new LogFile(config.log.file, nodeClock);
  let { level } = config.log;
  const write = (line: string): void => {
    options.writeLog(line);
    file?.write(line);
  };
  const logger = lineLogger({ level: () => level, format: config.log.format, write });
  for (const warning of config.warnings) logger.warn(warning);
  if (config.cluster.unusedCa !== undefined) logger.warn(config.cluster.unusedCa);
  // The configuration may hold keys, which commands must not inherit.
  const environment = Object.fromEntries(
    Object.entries(options.environment).filter(([name]) => !CONFIG_VARIABLES.includes(name)),
  );
  const world = { clock: nodeClock, timers: nodeTimers, entropy: nodeEntropy, random: nodeRandom };
  const consumer = await claimConsumerName(options.program, options.configPaths, environment);
  const agent = new Agent(options.program, config, {
    ...world,
    consumer,
    proxy: options.proxy,
    logger,
    environment,
    metrics: new AgentMetrics(),
  });
  const stop = (): void => agent.stop();
  const reload = (): void => {
    file?.close();
    const read = reloaded(options, logger);
    level = read?.log.level ?? level;
    agent.reload();
    if (read === undefined) return;
    const changed = changedBlocks(config, read).join(", ");
    if (changed === "") logger.info("reloaded");
    else logger.warn(`the configuration has changes that need a restart of the ${options.program}`, { changed });
  };
  const reissue = (): void => {
    logger.info("replacing all certificates and leased credentials");
    agent.reissue();
  };
  using _stop = onSignals(["SIGINT", "SIGTERM", "SIGQUIT"], stop);
  using _reload = onSignals(["SIGHUP"], reload);
  using _reissue = onSignals(["SIGUSR2"], reissue);
  try {
    return await agent.run();
  } catch (error) {
    logger.error(asError(error).message);
    return 1;
  } finally {
    file?.close();
  }
}

/** Returns the texts of the configuration. Throws `ConfigError`. */
export function configSources({
  configPaths,
  environment,
}: Pick<AgentOptions, "configPaths" | "environment">): readonly ConfigSource[] {
  if (configPaths.length > 0) return readConfigFiles(configPaths);
  const name = CONFIG_VARIABLES.find((one) => environment[one]);
  if (name === undefined)
    throw new ConfigError(`Give a configuration with -config=FILE, or in ${CONFIG_VARIABLES[0]}.`);
  const text = environment[name]?.trim() ?? "";
  // Every configuration has a brace, and base64 has none.
  return [{ name, source: text.includes("{") ? text : Buffer.from(text, "base64").toString() }];
}

function reloaded(options: AgentOptions, logger: Logger): AgentConfig | undefined {
  try {
    return parseAgentConfig(configSources(options), options);
  } catch (error) {
    logger.error("the configuration was not reloaded", { error: asError(error) });
    return undefined;
  }
}
