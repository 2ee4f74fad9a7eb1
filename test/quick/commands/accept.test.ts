import { expect, it } from "vitest";
import { Site } from "./site.ts";

it("accepts a condition, which status and diagnose still show", async () => {
  const site = await Site.open();
  const shown = async (line: string) => site.shown(await site.run(line));
  expect(await shown("operator diagnose")).toContain("The cluster has no plan");
  await site.run("write sys/plan shared_backups=true");
  for (const flags of ["-for=1d", "-withdraw -subject=a"])
    expect(await shown(`operator accept ${flags} backup_unscheduled`)).toContain("Give either");
  expect(await shown("operator accept -reason=Soon -for=30d backup_unscheduled")).toContain("until 2030-01-31");
  const line =
    "Backups are getting too old: none is scheduled. (the plan asks for a schedule) Accepted until 2030-01-31T00:00:00Z. Soon";
  expect(await shown("status")).toContain(`[accepted] backup_unscheduled: ${line}`);
  expect(await shown("operator diagnose")).toContain(`[skipped]  ${line}`);
  await site.run("operator accept -withdraw backup_unscheduled");
  expect(await shown("status")).toContain("[warning] backup_unscheduled");
});
