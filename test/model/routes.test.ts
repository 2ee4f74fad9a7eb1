import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cutOffNetwork } from "../routes/no-network.ts";
import { MOUNT_PATHS } from "../routes/route-table.ts";
import { routesWithValues } from "./route-probe.ts";
import { WAYS } from "./ways.ts";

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
