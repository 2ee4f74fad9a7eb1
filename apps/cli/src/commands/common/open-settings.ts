/** Runs the check of open settings at a server, and words its report. */

import type { PacedApi } from "@strongroom/transfer";
import {
  type CheckOptions,
  checkSettings,
  groupsOf,
  type SettingsReport,
  summaryOf,
} from "@strongroom/workflows/settings";
import type { Api, Reply } from "@strongroom/workflows/shares";
import type { CONNECTION_FLAGS } from "../../http/connection.ts";
import type { FlagValues } from "../../input/flags.ts";
import { withoutControls } from "../../output/stream-output.ts";

const PLACE_FLAGS = [
  "address",
  "namespace",
  "ca-cert",
  "ca-path",
  "ca-fingerprint",
  "tls-server-name",
  "tls-skip-verify",
  "client-cert",
  "client-key",
] as const;

export async function openSettingsAt(
  server: PacedApi,
  options: Omit<CheckOptions, "inNamespace" | "isVault">,
): Promise<SettingsReport> {
  const send: Api["send"] = async ({ operation, path }) => {
    const { status, json } = await server.call({ method: operation === "list" ? "LIST" : "GET", path }, [404]);
    return status === 404 ? undefined : ((json ?? {}) as Reply);
  };
  return checkSettings(
    { send },
    { ...options, inNamespace: server.inNamespace, isVault: !(await server.isStrongroom()) },
  );
}

/** Repeats the flags that have chosen the server, so that a printed command does not go to another. */
export function placeFlags(flags: Partial<FlagValues<typeof CONNECTION_FLAGS>>): readonly string[] {
  return PLACE_FLAGS.flatMap((name) => {
    const value = flags[name];
    if (value === undefined || value === false) return [];
    return value === true ? `-${name}` : `-${name}=${value}`;
  });
}

export function openSettingsText(report: SettingsReport): string {
  const groups = groupsOf(report).map((objects) => {
    const [{ settings, after_import: isForCopy }] = objects;
    const variables = new Map(objects.flatMap((object) => Object.entries(object.variables)));
    return [
      ...settings.map(({ severity, risk }) => `${severity === "critical" ? "CRITICAL! " : ""}${risk}`),
      ...settings.map(({ advice }) => `  ${advice}`),
      ...[...variables].map(([name, meaning]) => `  First set ${name} to ${meaning}.`),
      ...(isForCopy ? ["  Run these at Strongroom, after the last import:"] : []),
      "",
      ...objects.map(({ command }) => `    ${command}`),
    ];
  });
  const unseen = report.unseen.length === 0 ? [] : [["Not seen:", ...report.unseen.map((text) => `  ${text}`)]];
  return [...groups, ...unseen, [summaryOf(report)]]
    .map((lines) => `${lines.map(withoutControls).join("\n")}\n`)
    .join("\n");
}
