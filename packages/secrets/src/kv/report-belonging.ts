/** A program goes on using the path that it reports, so a move under a running one needs `force`. */
import {
  type LogicalStorage,
  type MoveFinding,
  mayHaveLiveReports,
  REPORT_FOLDERS,
  reportsAbout,
  stateOfReport,
} from "@strongroom/logical";
import type { Belonging, Move } from "./belonging.ts";

/** The names of the running programs, for each secret that may have any. */
type Programs = ReadonlyMap<string, readonly string[]>;

const MAX_NAMED = 10;
const STAYS = "A report names the path that its program uses. The record of the move leads from the new name to it.";

export const REPORT_BELONGING: Belonging<Programs> = {
  rows: REPORT_FOLDERS,
  stays: Object.fromEntries(REPORT_FOLDERS.map((folder) => [folder, STAYS])),
  async survey({ storage, names, nowMs }) {
    const programs = new Map<string, readonly string[]>();
    for (const name of names) {
      await storage.pacer.step();
      if (!mayHaveLiveReports(storage, name, nowMs)) continue;
      const reports = await reportsAbout({ read: async (body) => await body(storage as LogicalStorage) }, name);
      const live = reports.filter(([, report]) => stateOfReport(report, nowMs) === "live");
      programs.set(name, [...new Set(live.map(([, { host, instance }]) => `${host}/${instance}`))].sort());
    }
    return programs;
  },
  async planMove(move, surveyed) {
    const { storage, nowMs } = move.context;
    const findings: MoveFinding[] = [];
    for (const name of move.names.keys()) {
      await storage.pacer.step();
      if (mayHaveLiveReports(storage, name, nowMs)) findings.push(...findingsOf(move, name, surveyed?.get(name)));
    }
    return { findings };
  },
};

/** `programs` is undefined in a batch, and if the first one has reported since the survey. */
function findingsOf({ context }: Move, name: string, programs: readonly string[] | undefined): readonly MoveFinding[] {
  const path = context.mount.path + name;
  const inUse = (text: string): MoveFinding => ({ kind: "program", outcome: "in_use", text });
  if (programs === undefined) return [inUse(`A program has reported ${path} recently.`)];
  if (programs.length === 0) return [];
  const count = programs.length === 1 ? "1 running program uses" : `${programs.length} running programs use`;
  if (context.others.permission(`sys/consumers/${path}`, "read", "unapproved") !== "always") {
    const text = `The names of the programs need read on sys/consumers/${path}.`;
    return [inUse(`${count} ${path}.`), { kind: "program", outcome: "unseen", text }];
  }
  const more = programs.length > MAX_NAMED ? ", and more" : "";
  return [inUse(`${count} ${path}: ${programs.slice(0, MAX_NAMED).join(", ")}${more}.`)];
}
