/** The drill of a migration that cannot commit. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { present } from "@strongroom/runtime";
import { eventually } from "@strongroom/runtime/testing";
import { answersOf, frozenReleases, PACKED, unpack } from "../../quick/releases/frozen-release.ts";
import type { Drill } from "./drill.ts";
import { LOW_BYTES } from "./plans.ts";

const UNSEAL = "sys/namespaces/bank/unseal";

/** Its sealed namespace has no row of progress. */
const release = () =>
  present(
    frozenReleases().find(({ version }) => version === "0.7.0"),
    "that release is frozen",
  );

const noRoom: Drill = {
  name: "a namespace of an old backup is unsealed while the disk is nearly full",
  kinds: ["migration_failing"],
  fillsDisk: true,
  plan: {
    nodes: 1,
    storage: { min_free_bytes: LOW_BYTES },
    async prepare(site) {
      const { rootToken, unsealKeys } = release();
      unpack(release(), site.directory);
      const backup = join(site.directory, PACKED.snapshot);
      await site.shell(0, `strongroom operator raft snapshot restore -hold -data-dir=${site.dataPath(0)} ${backup}`);
      site.rootToken = rootToken;
      await site.cluster.startNode(0);
      await eventually(async () => {
        for (const key of unsealKeys) await site.cluster.unseal(key, 0);
        await site.admitScraper();
        await site.saveSnapshot();
      });
    },
  },
  async run(site, onCall) {
    const shows = (text: string) => async () => (await site.status(0)).includes(text);
    await onCall.until("the open namespaces to be migrated", shows("under way: 0, sealed or locked: 1"));
    site.disk(0).fill(LOW_BYTES / 2);
    await onCall.paged("disk_low");
    const unseal = answersOf(release()).once.find((answer) => "path" in answer && answer.path === UNSEAL);
    await site.write(UNSEAL, present(unseal && "body" in unseal ? unseal.body : undefined, "an answer has the share"));
    const remedy = await onCall.paged("migration_failing");
    assert.match(await remedy.run("read"), /bank\//);
    remedy.says("full disk");
    site.disk(0).free();
    await remedy.cleared();
    assert.doesNotMatch(await site.status(0), /^Migrations/m);
  },
};

export const MIGRATION_DRILLS: readonly Drill[] = [noRoom];
