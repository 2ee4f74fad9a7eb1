/** What each machine gets at the end of its set-up. A later run adds what is missing. */
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { LocalError } from "../errors.ts";
import { otherRelease } from "../http/other-release.ts";
import { addRotation, hasLogrotate } from "./audit-rotation.ts";
import { writePublicFile } from "./layout.ts";
import type { Machine } from "./machine.ts";
import { reportFinished, type SetupWishes } from "./set-up-cluster.ts";

/** Only the server's user can enter the folders of the data and the configuration. */
const PUBLIC_CA = "/etc/strongroom-ca.crt";

/** Starts the server of a machine that is set up, unless it runs, and reports its conditions. */
export async function runFinished(
  machine: Machine,
  token: string | undefined,
  amend?: SetupWishes["amend"],
): Promise<number> {
  const { terminal, layout } = machine;
  if (await machine.isAskedToChange())
    throw new LocalError(
      `This machine is set up already. To change its settings, edit ${layout.config} and restart the server.`,
    );
  terminal.out(machine.service.mend());
  machine.guardCluster();
  const connection = await machine.connect();
  terminal.out(`This machine is set up already.\n${finishMachine(machine, auditFilesOf(machine))}`);
  const other = await otherRelease(connection);
  if (other !== undefined) terminal.out(`\n${other}. To upgrade the server, restart and unseal it.\n`);
  return reportFinished(terminal, { ...connection, token }, amend);
}

/** Publishes the CA, and arranges the rotation of audit files. Returns text that says how to reach and run the node. */
export function finishMachine(machine: Machine, auditFiles: readonly string[]): string {
  const { apiAddress } = machine.node;
  const advice = machine.service.pid() === undefined ? "" : `${machine.service.advice}\n`;
  return `\nThe console is at ${apiAddress}/ui/. The command line needs:\n\n  export VAULT_ADDR=${apiAddress}\n${publishCa(machine)}\n${advice}${rotate(machine, auditFiles)}`;
}

/** A node that has served no request has no file yet, so the usual one is assumed unless the node names another. */
function auditFilesOf({ node, layout }: Machine): readonly string[] {
  const usual = join(layout.logs, "audit.log");
  const named = node.auditFiles();
  return named.length > 0 && !existsSync(usual) ? named : [...new Set([usual, ...named])];
}

function publishCa(machine: Machine): string {
  const { caFile } = machine.node;
  if (caFile === undefined) return "";
  // The server's user controls the file, so root copies nothing but a certificate.
  const ca = new X509Certificate(readFileSync(caFile));
  const isPublished = mayWriteEtc(machine) && machine.lastingCa !== undefined;
  if (isPublished) writePublicFile(PUBLIC_CA, ca.toString());
  const fingerprint = ca.fingerprint256.replaceAll(":", "").toLowerCase();
  return `  export STRONGROOM_CA_FINGERPRINT=${fingerprint}\n\nOther clients and browsers need a copy of ${isPublished ? PUBLIC_CA : caFile}.`;
}

function rotate(machine: Machine, files: readonly string[]): string {
  if (files.length === 0) return "";
  const account = machine.service.owner() === undefined ? "root root" : "strongroom strongroom";
  const left = mayWriteEtc(machine) ? addRotation(files, account) : files;
  if (left.length > 0) return `This command does not rotate ${left.join(" or ")}: see docs/guides/operate/audit.md.\n`;
  return hasLogrotate() ? "" : "Install logrotate: until then the audit file only grows.\n";
}

function mayWriteEtc({ layout }: Machine): boolean {
  return layout.isSystem && process.getuid?.() === 0;
}
