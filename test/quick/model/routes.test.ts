import { CATALOGUE } from "@strongroom/catalogue";
import type { Operation } from "@strongroom/logical";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cutOffNetwork } from "../routes/no-network.ts";
import { MOUNT_PATHS } from "../routes/route-table.ts";
import { routesWithValues } from "./route-probe.ts";
import { UNMODELLED } from "./unmodelled.ts";
import { WAYS } from "./ways.ts";
import { MOUNTS, OTHER_WRITES, objectOf, WRITES } from "./writes.ts";

const MODELLED = [...new Set(Object.values(WAYS).flat())].sort();

let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
});
afterAll(() => restoreNetwork());

describe("the routes that hand out stored values", () => {
  // A further route needs a way in ways.ts, and steps that use it. A missing one shows that the probe has gone blind.
  it.each(MOUNT_PATHS)("are those of the model below %s", async (mount) => {
    expect((await routesWithValues(mount)).toSorted()).toEqual(MODELLED.filter((route) => route.startsWith(mount)));
  });
});

/**
 * Returns the objects of the routes that may give access. In a mount that the model lacks, those are the credentials without a
 * lease: the pipeline grants every lease and every login, whichever backend asks for it.
 */
function objectsWithAccess(): readonly string[] {
  const objects = CATALOGUE.flatMap((backend) => {
    const own = MOUNTS.find((mount) => mount.backend === backend)?.path;
    const mount = own ?? `${backend.category === "auth" ? "auth/" : ""}${backend.type}/`;
    const classes = own ? ["credential", "certificate", "access", "session"] : ["credential", "certificate"];
    return backend.routes.flatMap((route) =>
      Object.entries(route.effects ?? {})
        .filter(([, effect]) => classes.includes(effect.class) && !route.leased)
        .map(([operation]) => mount + objectOf(route, operation as Operation)),
    );
  });
  return [...new Set(objects)].sort();
}

describe("the routes that give access", () => {
  // A further route needs an entry in writes.ts and a step, or a reason in unmodelled.ts.
  it("are in the model, or have a reason not to be", () => {
    const modelled: readonly string[] = [...Object.values(WRITES), ...OTHER_WRITES];
    const missing = objectsWithAccess().filter((route) => !modelled.includes(route));
    expect(missing).toEqual(Object.values(UNMODELLED).flat().sort());
  });
});
