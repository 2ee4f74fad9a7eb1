/** The data that each release has stored opens in this checkout, and gives the answers that were frozen with it. */
import { join } from "node:path";
import { verifyAudit } from "@strongroom/audit/auditor";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { checkAnswers } from "./answers.ts";
import { migrateByDeaths } from "./dying-leader.ts";
import { ARCHIVE_SCHEDULE, answersOf, type FrozenRelease, frozenReleases, previousRelease } from "./frozen-release.ts";
import { type MigrationStatus, ThawedNode } from "./thawed-node.ts";

const NEXT_DAY_MS = 25 * 3_600_000;
/** The frozen schedules name a bucket that does not exist. */
const RELEASE = "sys/storage/raft/hold?force=true";

async function expectEveryAnswer(thawed: ThawedNode, release: FrozenRelease): Promise<void> {
  const { lasting, once, nextDay } = answersOf(release);
  await checkAnswers(thawed, lasting);
  await checkAnswers(thawed, once);
  await thawed.restartAfter(NEXT_DAY_MS);
  await checkAnswers(thawed, nextDay);
  expect(thawed.node.fatal).toEqual([]);
}

describe.each(frozenReleases())("release $version of cluster version $clusterVersion", (release) => {
  it("answers from its data directory, whose log is ahead of its table", async () => {
    const thawed = await ThawedNode.unpack(release);
    await thawed.start();
    // The test with the dying leader asks this directory for all other answers.
    if (release.clusterVersion === PREVIOUS_RELEASE.clusterVersion) await expectEveryAnswer(thawed, release);
    else await checkAnswers(thawed, answersOf(release).lasting);
    await thawed.node.stop();
    expect(verifyAudit([join(thawed.node.settings.dataDirectory, "audit")]).problems).toEqual([]);
  });

  it("gives every answer from its snapshot", async () => {
    const thawed = await ThawedNode.unpack(release);
    await thawed.restore("snapshot");
    await thawed.start();
    await thawed.node.ask("DELETE", RELEASE);
    await expectEveryAnswer(thawed, release);
  });

  it("finishes its migrations and gives every answer if the leader dies after each of their commands", async () => {
    const thawed = await ThawedNode.unpack(release);
    expect(await migrateByDeaths(thawed, ({ pending }) => pending === 0)).toBeGreaterThan(0);
    const unseals = answersOf(release)
      .once.filter((answer) => "path" in answer)
      .filter(({ path }) => path.endsWith("/unseal"));
    const isDone = ({ pending, waiting }: MigrationStatus) => pending + waiting === 0;
    const commandsWhenUnsealed = await migrateByDeaths(thawed, isDone, () => checkAnswers(thawed, unseals));
    expect(commandsWhenUnsealed).toBeGreaterThanOrEqual(unseals.length);
    await thawed.start();
    for (const { path } of unseals) await thawed.node.ask("PUT", path.replace(/unseal$/, "seal"));
    expect(await thawed.migrations()).toEqual({ pending: 0, waiting: 0 });
    await expectEveryAnswer(thawed, release);
  });
});

describe.each(frozenReleases().filter(({ hasArchivedLog }) => hasArchivedLog))("release $version", (release) => {
  it("gives every answer from its archived log", async () => {
    const thawed = await ThawedNode.unpack(release);
    await thawed.restore("archive", "-hold");
    await thawed.start();
    await thawed.node.ask("DELETE", ARCHIVE_SCHEDULE);
    await thawed.node.ask("DELETE", RELEASE);
    await expectEveryAnswer(thawed, release);
  });
});

it("the newest frozen release is the one that this checkout works beside", () => {
  const { name: version, clusterVersion } = PREVIOUS_RELEASE;
  expect(previousRelease()).toMatchObject({ version, clusterVersion });
});
