/** Examines a node from its machine, whether or not its server runs. Changes nothing. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { HostPort } from "@strongroom/cluster";
import { asError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { type ConfigOverrides, parseServerConfigs, readConfigFiles, type ServerConfig } from "../config/index.ts";
import { requireFreeAddresses } from "../settings/free-addresses.ts";
import { listenHost, nodeAddresses } from "../settings/node-addresses.ts";
import { certificateFindings, nameFindings } from "./certificates.ts";
import { directoryFindings } from "./data-directory.ts";
import { type Finding, finding } from "./finding.ts";
import { processFindings, serverPid, waitingServerPid } from "./server-process.ts";

export type { Finding } from "./finding.ts";

export interface NodeExamination {
  readonly findings: readonly Finding[];
  /** Undefined if the configuration cannot be used. */
  readonly node?: {
    /** The address of this node's API, with scheme. */
    readonly apiAddress: string;
    /** The CA of a generated certificate, as PEM. */
    readonly caPem: string | undefined;
    /** Undefined if no server runs on the data directory, or if the system does not tell. */
    readonly pid: number | undefined;
  };
}

export async function examineNode(files: readonly string[], overrides: ConfigOverrides): Promise<NodeExamination> {
  let config: ServerConfig;
  let apiAddress: string;
  let clusterListen: HostPort;
  try {
    config = parseServerConfigs(readConfigFiles(files), overrides);
    ({ apiAddress, clusterListen } = nodeAddresses(config, config.listeners[0] as ServerConfig["listeners"][number]));
  } catch (error) {
    const advice = `correct it, then: strongroom operator validate-config ${files.map((file) => `-config=${file}`).join(" ")}`;
    return { findings: [finding("configuration", "failure", asError(error).message, advice)] };
  }
  const { path } = config.storage;
  const pid = serverPid(path) ?? waitingServerPid(files);
  const addresses = [
    ...[...config.listeners, ...config.grpcListeners].map(({ host, port }) => ({ host: listenHost(host), port })),
    clusterListen,
  ];
  const caFile = join(path, "https-ca.crt");
  return {
    findings: [
      ...configurationFindings(config.warnings),
      ...(await directoryFindings(config)),
      ...processFindings(pid),
      ...certificateFindings(config, nodeClock.wallMs()),
      ...nameFindings(config, apiAddress),
      await addressFinding(addresses, pid),
    ],
    node: { apiAddress, caPem: existsSync(caFile) ? readFileSync(caFile, "utf8") : undefined, pid },
  };
}

function configurationFindings(warnings: readonly string[]): readonly Finding[] {
  if (warnings.length === 0) return [finding("configuration", "ok", "The configuration is valid")];
  return warnings.map((warning) =>
    finding("configuration", "warning", warning, "remove the key, or accept what the server does instead"),
  );
}

/** The ports belong to the server while it runs. */
async function addressFinding(addresses: readonly HostPort[], pid: number | undefined): Promise<Finding> {
  if (pid !== undefined) return finding("addresses", "ok", `The server runs (pid ${pid})`);
  try {
    await requireFreeAddresses(addresses);
    return finding("addresses", "ok", "No other program uses the node's addresses");
  } catch (error) {
    return finding("addresses", "failure", asError(error).message, "ss -ltnp shows the program");
  }
}
