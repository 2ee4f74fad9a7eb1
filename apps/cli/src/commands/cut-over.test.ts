import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Harness, startHarness } from "../testing/harness.ts";

const MOUNTS = { "database/": { type: "database", config: {} } };
const MOVE = {
  state: "cut-over",
  namespace: "",
  cut_over_time: "2020-01-02T00:00:00Z",
  proof: {
    rotations: {
      "database/static-roles/due": "2020-01-01T00:00:00Z",
      "database/static-roles/later": "2020-01-03T00:00:00Z",
    },
  },
};

let harness: Harness;
const written = (): string[] => harness.seen.filter(({ method }) => /PUT|POST/.test(method)).map(({ url }) => url);

beforeEach(async () => {
  const routes = {
    "GET /v1/sys/mounts": [200, { data: MOUNTS }],
    "GET /v1/sys/bridge": [200, { data: { gaps: [], mounts: [], totp_missing: [], sealed: [], move_open: false } }],
    "GET /v1/database/static-roles": [200, { data: { keys: ["due", "later"] } }],
    "LIST /v1/database/static-roles": [200, { data: { keys: ["due", "later"] } }],
    "GET /v1/database/static-roles/due": [200, { data: { paused: true } }],
    "GET /v1/database/static-roles/later": [200, { data: { paused: true } }],
    "PUT /v1/database/static-roles/due": [204],
    "PUT /v1/database/static-roles/later": [204],
    "PUT /v1/database/rotate-role/due": [204],
  } as const;
  harness = await startHarness(routes);
});

afterEach(() => harness.close());

describe("cut-over", () => {
  it("rotates the roles that were due when an interrupted run ended the move", async () => {
    harness.routes = { ...harness.routes, "GET /v1/sys/move": [200, { data: MOVE }] };
    expect(await harness.run(["cut-over", "-only=database/"])).toMatchObject({ code: 0 });
    expect(written()).toEqual([
      "/v1/database/static-roles/due",
      "/v1/database/rotate-role/due",
      "/v1/database/static-roles/later",
    ]);
  });

  it.each([403, 404])("only resumes the roles if sys/move answers with %i", async (status) => {
    harness.routes = { ...harness.routes, "GET /v1/sys/move": [status, { errors: [] }] };
    expect(await harness.run(["cut-over", "-only=database/"])).toMatchObject({ code: 0 });
    expect(written()).toEqual(["/v1/database/static-roles/due", "/v1/database/static-roles/later"]);
  });
});
