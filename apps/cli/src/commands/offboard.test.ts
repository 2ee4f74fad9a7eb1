import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Harness, startHarness } from "../testing/harness.ts";

const token = { accessor: "a1", display_name: "token-\u001b[2J", origin: "orphan", type: "service", state: "live" };
const PLAN = {
  client: { name: "mia" },
  logins: [],
  tokens: [token],
  leases: [],
  standing: [],
  grants: [],
  secrets: [],
  review: [],
  readable: { count: 0, complete: true },
  not_searched: [],
  problems: [],
  verdict: { answer: "yes" },
};
const AWAY = {
  clean: false,
  problems: ["a node is away"],
  verdict: { answer: "unknown", reasons: ["a node is away"] },
};

let harness: Harness;
const sent = (): string[] => harness.seen.map(({ method, url, body }) => `${method} ${url} ${body}`.trim());

beforeEach(async () => {
  harness = await startHarness({
    "GET /v1/sys/offboard/mia": [200, { data: PLAN }],
    "PUT /v1/sys/offboard/mia": [200, { data: { ...PLAN, ...AWAY } }],
  });
});

afterEach(() => harness.close());

describe("offboard", () => {
  it("only reads with -plan, and prints no control characters", async () => {
    const { code, out } = await harness.run(["offboard", "-plan", "-since=24h", "mia"], { answer: "yes" });
    expect([code, sent()]).toEqual([0, ["GET /v1/sys/offboard/mia?since=24h"]]);
    expect(out).toContain("token-\\u001b[2J, orphan");
  });

  it("shows the plan at a terminal, and acts only after a yes", async () => {
    const refused = await harness.run(["offboard", "mia"], { answer: "" });
    expect(refused).toMatchObject({ code: 1, err: expect.stringMatching(/a1.*Type "yes"/s) });
    expect(sent()).toEqual(["GET /v1/sys/offboard/mia"]);
    await harness.run(["offboard", "-rotate", "mia"], { answer: "yes" });
    expect(sent().at(-1)).toBe('PUT /v1/sys/offboard/mia {"since":"","rotate":true,"self":false}');
    await harness.run(["offboard", "-yes", "-destroy-secret-ids", "-adopt-unowned-secret-ids", "mia"]);
    expect(sent().at(-1)).toContain('"destroy_secret_ids":true,"adopt_unowned_secret_ids":true}');
  });

  it("exits with 3 and says why if the access has not ended, in each format", async () => {
    expect(await harness.run(["offboard", "mia"])).toMatchObject({
      code: 3,
      out: expect.stringContaining("Not ended:\n  - a node is away\n"),
    });
    const { code, out } = await harness.run(["offboard", "-format=json", "mia"]);
    expect([code, JSON.parse(out).data.problems]).toEqual([3, ["a node is away"]]);
  });

  it("does not call the list of secrets empty if the audit trail was not searched", async () => {
    await harness.close();
    const data = { ...PLAN, secrets: [], not_searched: ["the audit trail"], problems: [], verdict: { answer: "yes" } };
    harness = await startHarness({ "PUT /v1/sys/offboard/mia": [200, { data }] });
    expect((await harness.run(["offboard", "mia"])).out).toContain(
      "Replace: none found, but not all records were searched.\nNot searched: the audit trail.",
    );
  });

  it.each([
    [{ answer: "yes" }, [], 0, "Ended: mia cannot log in, and nothing with its origin works.\n"],
    [{ answer: "unknown", reasons: ["away"] }, ["away"], 3, "Not ended:\n  - away\n"],
    [{ answer: "no", reasons: ["a"] }, ["a", "b"], 3, "Not ended:\n  - a\n  - b\n"],
  ])("takes its text and its exit code from the verdict %j", async (verdict, problems, code, out) => {
    await harness.close();
    const data = { ...PLAN, tokens: [], clean: code === 0, problems, verdict };
    harness = await startHarness({ "PUT /v1/sys/offboard/mia": [200, { data }] });
    expect(await harness.run(["offboard", "mia"])).toMatchObject({
      code,
      out: `${out}\nReplace: the records show no read or write of a current value.\n`,
    });
  });

  it("sends no token as a name", async () => {
    expect((await harness.run(["offboard", "hvs.secret"])).code).toBe(1);
    expect(sent()).toEqual([]);
  });
});
