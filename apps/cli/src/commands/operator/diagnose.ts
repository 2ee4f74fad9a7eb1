import { requireLinux } from "@strongroom/os";
import { waitingUnits } from "@strongroom/os/service-manager";
import type { NodeExamination } from "@strongroom/server/diagnose";
import { type Command, defineCommand } from "../../command.ts";
import { clusterFindings } from "../../diagnose/cluster.ts";
import type { Finding } from "../../diagnose/finding.ts";
import { type ServerFindings, serverFindings } from "../../diagnose/server.ts";
import { EXIT } from "../../errors.ts";
import { atNode, CONNECTION_FLAGS, type Connection, connectionFrom } from "../../http/connection.ts";
import { oneNode } from "../../http/one-node.ts";
import type { Context } from "../../input/context.ts";
import { fromEnvironment } from "../../input/environment.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { whileWaiting } from "../../output/waiting-line.ts";
import { configOverrides } from "../common/config-overrides.ts";

export const operatorDiagnose: Command = defineCommand({
  usage: "[-config=FILE] [options]",
  description: `Examines a node and names a remedy for each problem. With the server's configuration it examines this machine: data directory, disk, certificates, addresses and limits, also while the server is down. If the server runs, its open conditions and its clock follow, and with a token those of the cluster and the other members.

  strongroom operator diagnose -config=/etc/strongroom
  strongroom operator diagnose -address=https://node-1:8200

Run it as the server's user. It changes nothing. With -config it asks the node of that configuration, whatever VAULT_ADDR says.

Exit codes: 0 without problems, 1 if something failed, 2 if there are only warnings.`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    config: {
      kind: "list",
      value: "FILE",
      help: "The server's configuration file, or a directory of such files. May be given more than once.",
    },
  },
  async run(context, { flags, format }) {
    const given = connectionFrom(context, flags);
    const isLocal = flags.config.length > 0;
    if (isLocal) requireLinux("The examination of a node with -config", "Give the node's -address.");
    const machine: NodeExamination = isLocal
      ? await whileWaiting(context.terminal, "Examining", examine(flags.config, context.environment))
      : { findings: [] };
    // The variable may name another node than the configuration does.
    const variable = machine.node === undefined ? fromEnvironment(context.environment, "ADDR") : undefined;
    const isAddressGiven = (flags.address ?? variable) !== undefined;
    const connection = isAddressGiven ? await oneNode(given, context.terminal) : toNode(given, machine.node);
    const server: ServerFindings =
      isLocal && machine.node === undefined && !isAddressGiven
        ? { findings: [], isServing: false }
        : await serverFindings(connection, {
            pid: machine.node?.pid,
            isLocal,
            waitingUnits: isLocal ? waitingUnits(context.environment) : [],
          });
    const cluster = server.isServing ? await clusterFindings(connection) : [];
    const findings = [...machine.findings, ...server.findings, ...cluster];
    const status = worst(findings);
    await print(context, format, { body: { status, findings }, table: () => text(findings) });
    return status === "failure" ? EXIT.local : status === "warning" ? EXIT.remote : EXIT.ok;
  },
});

async function examine(files: readonly string[], environment: Context["environment"]): Promise<NodeExamination> {
  const { examineNode } = await import("@strongroom/server/diagnose");
  return examineNode(files, configOverrides(environment));
}

/** Without an address the configuration names the node, and its data directory the CA. */
function toNode(connection: Connection, node: NodeExamination["node"]): Connection {
  if (node === undefined) return connection;
  const { caPem } = node;
  const isTrustGiven = connection.caCertificates.length > 0 || connection.caFingerprint !== undefined;
  return {
    ...atNode(connection, new URL(node.apiAddress)),
    ...(isTrustGiven || caPem === undefined ? {} : { caCertificates: [caPem] }),
  };
}

function worst(findings: readonly Finding[]): "ok" | "warning" | "failure" {
  if (findings.some(({ status }) => status === "failure")) return "failure";
  return findings.some(({ status }) => status === "warning") ? "warning" : "ok";
}

function text(findings: readonly Finding[]): string {
  const lines = findings.flatMap(({ status, message, advice }) => [
    `${`[${status}]`.padEnd(10)} ${message}`,
    ...(advice === undefined ? [] : [`${" ".repeat(11)}→ ${advice}`]),
  ]);
  const count = (wanted: Finding["status"]): number => findings.filter(({ status }) => status === wanted).length;
  return `${lines.join("\n")}\n\nFailures: ${count("failure")}, warnings: ${count("warning")}\n`;
}
