import { describe, expect, it } from "vitest";
import { parseFlags } from "../../input/flags.ts";
import type { Terminal } from "../../input/terminal.ts";
import { askSetupPlan, SETUP_FLAGS, type SetupFlags, setupPlanRows } from "./setup-flags.ts";

const PASSWORD = "twelve chars";
const DEFAULTS = { auditFile: "/logs/audit.log", backups: "/backups", hasShares: false };

/** `answers` are typed at the visible prompts; without them the input is a pipe. */
function plan(line: string, { hidden = [PASSWORD], answers = undefined as string[] | undefined } = {}) {
  const terminal = {
    promptHidden: async () => hidden.shift() ?? "",
    ...(answers && { ask: async () => answers.shift() ?? "" }),
  } as Partial<Terminal> as Terminal;
  const { flags } = parseFlags(line.split(" ").filter(Boolean), SETUP_FLAGS);
  return askSetupPlan({ terminal, environment: {} }, flags as SetupFlags, DEFAULTS);
}

describe("askSetupPlan", () => {
  it("has a default for all but the password, which its rows leave out", async () => {
    const made = await plan("");
    expect(made).toMatchObject({
      isConfirmed: false,
      backups: { storage_type: "local" },
      administrator: { password: PASSWORD },
    });
    expect(setupPlanRows(made, DEFAULTS)).toEqual([
      ["Shares", "3 of 5"],
      ["Audit records", "/logs/audit.log"],
      ["Backups", "/backups, every 1h, the last 48"],
      ["Archived log", "the last 24h"],
      ["Administrator", "admin"],
    ]);
    expect(setupPlanRows(made, { ...DEFAULTS, hasShares: true })).toEqual(setupPlanRows(made, DEFAULTS).slice(1));
  });

  it.each([
    ["-n=1", 1, 1],
    ["-n=3", 3, 2],
    ["-key-shares=4", 4, 3],
    ["-n=255 -t=255", 255, 255],
    ["-custodians=Ana,Bo", 2, 2],
  ])("takes %s for %i shares, of which %i are needed", async (line, shares, threshold) => {
    expect(await plan(line)).toMatchObject({ shares, threshold });
  });

  it("asks at a terminal for what the flags leave open, and for the password twice", async () => {
    const answers = () => ["Ana, Bo, Chen", "", "3", "/mnt/backups", "Ann"];
    expect(await plan("", { answers: answers(), hidden: [PASSWORD, PASSWORD] })).toMatchObject({
      custodians: ["Ana", "Bo", "Chen"],
      shares: 3,
      threshold: 3,
      backups: { path_prefix: "/mnt/backups" },
      administrator: { name: "ann" },
    });
    await expect(plan("", { answers: answers(), hidden: [PASSWORD, "other"] })).rejects.toThrow("passwords differ");
    expect(await plan("-yes -admin-invitation", { answers: answers() })).toMatchObject({
      shares: 5,
      isConfirmed: true,
      backups: { path_prefix: "/backups" },
      administrator: { name: "admin", password: undefined },
    });
  });

  it("archives no log for a window of 0", async () => {
    expect((await plan("-backup-log-window=0")).backups).not.toHaveProperty("log_window");
  });

  it("gives the settings of a bucket the names of the API", async () => {
    const bucket = "-backups=s3://safe/a/b -s3-endpoint=https://s3.test -s3-region=eu -s3-path-style -s3-key-id=id";
    const made = await plan(`${bucket} -backup-interval=6h -backup-retain=1`, { hidden: ["key", PASSWORD] });
    expect(made.backups).toEqual({
      interval: "6h",
      retain: 1,
      log_window: "24h",
      storage_type: "aws-s3",
      aws_s3_bucket: "safe",
      path_prefix: "a/b",
      aws_s3_force_path_style: true,
      aws_s3_endpoint: "https://s3.test",
      aws_s3_region: "eu",
      aws_access_key_id: "id",
      aws_secret_access_key: "key",
    });
    expect(setupPlanRows(made, DEFAULTS)).toContainEqual(["Backups", "s3://safe/a/b, every 6h, the last 1"]);
  });

  it.each([
    ["-audit-file=audit.log", "needs an absolute path"],
    ["-n=0", "must be from 1 to 255"],
    ["-n=256", "must be from 1 to 255"],
    ["-n=3 -t=1", "must be from 2 to 3"],
    ["-n=3 -t=4", "must be from 2 to 3"],
    ["-n=3 -custodians=Ana,Bo", /custodian/],
    ["-backup-interval=0s", "from 1s to a year"],
    ["-backup-interval=367d", "from 1s to a year"],
    ["-backup-retain=0", "1 or more"],
    ["-backup-log-window=soon", "from 0 to a year"],
    ["-backups=backups", "an absolute path without .."],
    ["-backups=/a/../b", "an absolute path without .."],
    ["-backups=s3:///a", "an absolute path without .."],
    ["-s3-region=eu", "-s3-region needs -backups=s3://"],
    ["-backups=s3://safe -s3-secret-key-file=key", "needs -s3-key-id"],
    ["-backups=s3://safe -s3-endpoint=http://", "Invalid bucket"],
    ["-admin=a/b", "has letters and digits"],
    ["-admin-invitation -admin-password-file=pw", "Give either"],
  ])("refuses %s", async (line, message) => {
    await expect(plan(line)).rejects.toThrow(message);
  });

  it.each([
    ["", "nothing was given"],
    [PASSWORD.slice(1), "at least 12 characters"],
    ["é".repeat(513), "at most 1,024 bytes"],
  ])("refuses a password that is empty, short or long (%#)", async (password, message) => {
    await expect(plan("", { hidden: [password] })).rejects.toThrow(message);
  });
});
