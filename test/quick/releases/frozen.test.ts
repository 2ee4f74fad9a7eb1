/** The data that each release has stored opens in this checkout, and gives the answers that were frozen with it. */
import { join } from "node:path";
import { verifyAudit } from "@strongroom/audit/auditor";
import { VERSION } from "@strongroom/runtime";
import { PREVIOUS_RELEASE, SUPPORTED_VERSION } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { checkAnswers } from "./answers.ts";
import { migrateByDeaths } from "./dying-leader.ts";
import {
  ARCHIVE_SCHEDULE,
  AUDITED_SEARCH,
  answersOf,
  type FrozenRelease,
  frozenReleases,
  TIMELINE_VERSION,
} from "./frozen-release.ts";
import { type MigrationStatus, ThawedNode } from "./thawed-node.ts";

const NEXT_DAY_MS = 25 * 3_600_000;
/** The frozen schedules name a bucket that does not exist. */
const RELEASE = "sys/storage/raft/hold?force=true";

/** A release with the checkout's cluster version leaves nothing to migrate. */
const MIGRATED = frozenReleases().filter(({ clusterVersion }) => clusterVersion < SUPPORTED_VERSION);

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
    if (release.clusterVersion >= PREVIOUS_RELEASE.clusterVersion) await expectEveryAnswer(thawed, release);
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
});

describe.each(MIGRATED)("release $version of cluster version $clusterVersion", (release) => {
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
    if (release.clusterVersion >= TIMELINE_VERSION) {
      await thawed.node.ask("POST", ARCHIVE_SCHEDULE, { path_prefix: thawed.archive });
      await checkAnswers(thawed, [AUDITED_SEARCH]);
    }
    await thawed.node.ask("DELETE", ARCHIVE_SCHEDULE);
    await thawed.node.ask("DELETE", RELEASE);
    await expectEveryAnswer(thawed, release);
  });
});

it("this checkout works beside the newest frozen release other than its own", () => {
  const { name: version, clusterVersion } = PREVIOUS_RELEASE;
  const isOwn = (release: FrozenRelease) => release.version === VERSION && release.clusterVersion === SUPPORTED_VERSION;
  // The version number stays when the next release is opened.
  const others = frozenReleases().filter((release) => version === VERSION || !isOwn(release));
  expect(others.at(-1)).toMatchObject({ version, clusterVersion });
});
