import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type ConsumerReport, REPORT_ROW, REPORTS_JOB, ReportPlace, reportsAbout, stateOfReport } from "./consumers.ts";
import type { JobContext } from "./job.ts";
import { MemoryLogicalStorage } from "./testing/memory-logical-storage.ts";
import { runDueJobs } from "./testing/run-due-jobs.ts";

const HOUR_MS = 3_600_000;

function reportOf(host: string, reportedMs: number): ConsumerReport {
  return {
    host,
    instance: "1",
    identity: "app",
    held: { version: 1 },
    reportedMs,
    token: "",
    address: "",
    entityId: "",
  };
}

function workOn(storage: MemoryLogicalStorage, nowMs: number): JobContext {
  const use: JobContext["read"] = async (body) => body(storage);
  return { nowMs: () => nowMs, read: use, write: use } as JobContext;
}

it.each([1, 2])("a report is read from format %i, and written in format 3", (format) => {
  const members =
    '"host":"web","instance":"1","identity":"app","held":{"version":1},"reportedMs":5,"token":"","address":"","entityId":""';
  const report = REPORT_ROW.decode(Buffer.from(`{"format":${format},${members}}`));
  expect(report).toEqual(reportOf("web", 5));
  expect(Buffer.from(REPORT_ROW.encode(report)).toString()).toBe(`{"format":3,${members}}`);
});

describe("the reports of a mount", () => {
  it("keep each report until a day after it has stopped, and leave no row behind after the last one", async () => {
    const step = fc.record({
      name: fc.constantFrom("a", "a/b"),
      host: fc.constantFrom("x", "y", "z"),
      hours: fc.nat(14),
    });
    const property = fc.asyncProperty(fc.array(step, { maxLength: 20 }), async (steps) => {
      const storage = new MemoryLogicalStorage();
      const written = new Map<string, { name: string; report: ConsumerReport }>();
      let nowMs = 0;
      const pass = async (hours: number): Promise<void> => {
        for (let hour = 0; hour < hours; hour++) {
          nowMs += HOUR_MS;
          await runDueJobs({ jobs: [REPORTS_JOB] }, storage, workOn(storage, nowMs));
        }
      };
      for (const { name, host, hours } of steps) {
        const report = reportOf(host, nowMs);
        ReportPlace.of(name, "id", report).write(storage, report);
        written.set(`${name} ${host}`, { name, report });
        await pass(hours);
        for (const each of written.values()) {
          const stored = (await reportsAbout(workOn(storage, nowMs), each.name)).map(([, found]) => found);
          if (stateOfReport(each.report, nowMs) !== undefined) expect(stored).toContainEqual(each.report);
        }
      }
      await pass(32);
      for (const { name, report } of written.values()) {
        const place = ReportPlace.of(name, "id", report);
        expect(place.read(storage)).toEqual(report);
        place.write(storage, { ...report, stopped: true, reportedMs: nowMs });
      }
      await pass(32);
      expect([...storage.rows.keys()]).toEqual([]);
    });
    await fc.assert(property, { seed: 1, numRuns: 40 });
  });

  it("are limited for each identity, which can still refresh those that it has", () => {
    const storage = new MemoryLogicalStorage();
    const write = (identity: string, host: string): void =>
      ReportPlace.of("a", identity, { host, instance: "1" }).write(storage, reportOf(host, 0));
    write("thief", "first");
    const counter = [...storage.rows.keys()].find((path) => path.startsWith("consumer-counts/")) ?? "";
    for (let shard = 0; shard < 256; shard++) {
      const path = counter.slice(0, -2) + shard.toString(16).padStart(2, "0");
      storage.put(path, Buffer.from('{"format":1,"count":256}'));
    }
    const rows = storage.rows.size;
    expect(() => write("thief", "second")).toThrow("too many reports");
    expect(storage.rows.size).toBe(rows);
    write("thief", "first");
    write("other", "second");
  });
});
