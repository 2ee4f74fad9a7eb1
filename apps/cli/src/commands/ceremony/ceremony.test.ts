import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { WrongShareError } from "@strongroom/seal";
import type { Ceremony } from "@strongroom/workflows/responses";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { decodeRootToken } from "../../http/ceremony.ts";
import { ceremonyChanges, ceremonyText } from "../../output/ceremony-text.ts";
import { type Harness, startHarness } from "../../testing/harness.ts";
import { readPgpKey } from "../common/read-share.ts";
import { oneTimePassword } from "../operator/generate-root.ts";

const ID = "5b0a3ea1-2c2f-43f1-a5a0-6a8f0c9e1d11";
const AT = "2030-01-02T03:04:05Z";
const RUNNING: Ceremony = {
  id: ID,
  kind: "rekey",
  state: "collecting",
  revision: 1,
  nonce: "n1",
  started_at: AT,
  ended_at: "",
  required: 2,
  progress: 0,
  custodians: [
    { share: 1, label: "Ana", given_at: "" },
    { share: 2, label: "", given_at: "" },
  ],
  wrong_shares: 0,
  wrong_share_at: "",
  settings: { secret_shares: 5, secret_threshold: 3, require_verification: true },
  result: {},
};
const GIVEN: Ceremony = {
  ...RUNNING,
  revision: 3,
  progress: 1,
  custodians: [RUNNING.custodians[0] as Ceremony["custodians"][0], { share: 2, label: "", given_at: AT }],
  wrong_shares: 2,
  wrong_share_at: AT,
};
const time = new Date(AT).toTimeString().slice(0, 8);

let harness: Harness;
beforeEach(async () => {
  harness = await startHarness();
});
afterEach(() => harness.close());

const shares = () => harness.seen.filter(({ method }) => method === "PUT");

describe("the text of a ceremony", () => {
  it("shows what is approved, who has given a share, and wrong shares", () => {
    expect(ceremonyText(GIVEN)).toBe(`Replace the key shares
  New shares: 5, of which 3 are needed
  They take effect once enough of them were verified

  · Ana      waiting
  ✓ Share 2  ${time}
  ✗ 2 wrong shares were refused, the last at ${time}

1 of 2 shares given
`);
  });

  it("is one line a change, where it cannot replace itself", () => {
    expect(ceremonyChanges(undefined, RUNNING)).toEqual([`${time} Replace the key shares: started`]);
    expect(ceremonyChanges(RUNNING, GIVEN)).toEqual([
      `${time} Share 2 gave a share`,
      `2 wrong shares were refused, the last at ${time}`,
    ]);
    expect(ceremonyChanges(GIVEN, { ...RUNNING, wrong_shares: 2 })).toEqual(["Share 2 withdrew the share"]);
    const verifying: Ceremony = { ...GIVEN, state: "verifying", nonce: "n2", custodians: RUNNING.custodians };
    expect(ceremonyChanges(GIVEN, verifying)).toEqual(["The new shares exist. Their custodians verify them."]);
    expect(ceremonyChanges(GIVEN, { ...GIVEN, state: "complete" })).toEqual([
      expect.stringMatching(/^Complete. Backups from before this rekey still need the old shares/),
    ]);
  });
});

describe("strongroom ceremony", () => {
  it("watch ends with the ceremony, and its exit code says how", async () => {
    for (const [state, code] of [
      ["complete", 0],
      ["cancelled", 2],
    ] as const) {
      harness.routes = { [`GET /v1/sys/ceremony/${ID}`]: [200, { ...GIVEN, state, ended_at: AT }] };
      expect(await harness.run(["ceremony", "watch", ID])).toMatchObject({ code });
    }
    expect((await harness.run(["ceremony", "watch", "x"])).err).toContain("not the id of a ceremony");
    harness.routes = {};
    expect((await harness.run(["ceremony", "watch", ID])).err).toContain("There is no such ceremony");
  });

  it.each([
    { recovery: false, path: "sys/rekey/update" },
    { recovery: true, path: "sys/rekey-recovery-key/update" },
  ])("join shows what is approved, prompts, and sends the share to $path", async ({ recovery, path }) => {
    harness.routes = {
      "GET /v1/sys/seal-status": [200, { recovery_seal: recovery }],
      [`GET /v1/sys/ceremony/${ID}`]: [200, RUNNING],
      [`PUT /v1/${path}`]: [200, { progress: 1 }],
    };
    const { code, out } = await harness.run(["ceremony", "join", ID], { typed: "c2hhcmU=" });
    expect([code, out]).toEqual([0, expect.stringContaining("New shares: 5, of which 3 are needed")]);
    expect(JSON.parse(shares()[0]?.body ?? "")).toEqual({ key: "c2hhcmU=", nonce: "n1" });
  });

  it("join names the cluster and its address, and prompts again for a refused share", async () => {
    const errors = [new WrongShareError().message];
    harness.routes = {
      [`GET /v1/sys/ceremony/${ID}`]: [200, { ...RUNNING, kind: "unseal", cluster_name: "production" }],
      [`GET /v1/sys/ceremony/${ID}/members`]: [200, { members: [{ name: "node-0", sealed: true }] }],
      "PUT /v1/sys/unseal": [400, { errors }, "application/json", "wrong_share"],
    };
    const { code, out, err } = await harness.run(["ceremony", "join", ID], { typed: "c2hhcmU=", interactive: true });
    expect(out).toContain(`Cluster: production\nAddress: ${harness.address}\n`);
    expect(out).toContain("Members still sealed: node-0\n");
    expect([code, shares().length]).toEqual([2, 3]);
    expect(err).toContain("The share was refused: this is not one of the cluster's current unseal shares.");
    expect(err).not.toContain("URL");
  });

  it.each([
    ["unseal", "complete", 0, "Complete. Members unsealed: node-0; still sealed: node-1"],
    ["unseal", "collecting", 2, "a share counts only once"],
    ["rekey", "verifying", 2, "the current shares are still valid"],
  ])("join looks at an %s that is %s after its request timed out", async (kind, state, code, text) => {
    const members = [
      { name: "node-0", sealed: false },
      { name: "node-1", sealed: true },
    ];
    const after = { ...RUNNING, kind, state, ...(state === "complete" && { ended_at: AT, members }) };
    const timedOut = [503, { errors: ["the call timed out"] }] as const;
    harness.routes = {
      "GET /v1/sys/seal-status": [200, {}],
      get [`GET /v1/sys/ceremony/${ID}`]() {
        return [200, shares().length === 0 ? { ...RUNNING, kind } : after] as const;
      },
      "PUT /v1/sys/unseal": timedOut,
      "PUT /v1/sys/rekey/update": timedOut,
    };
    const environment = { VAULT_MAX_RETRIES: "0" };
    const result = await harness.run(["ceremony", "join", ID], { typed: "c2hhcmU=", environment });
    expect([result.code, result.out + result.err]).toEqual([code, expect.stringContaining(text)]);
  });

  it("start unseal names the cluster before the first share, and prints the link to the console", async () => {
    harness.routes = {
      "GET /v1/sys/ceremony/cluster": [200, { cluster_name: "production", ui: true }],
      "PUT /v1/sys/unseal": [200, { ceremony_id: ID }],
      [`GET /v1/sys/ceremony/${ID}`]: [200, { ...GIVEN, state: "complete", ended_at: AT }],
    };
    const { out, err } = await harness.run(["ceremony", "start", "unseal"], { typed: "c2hhcmU=" });
    expect(err).toContain("Cluster: production\n");
    expect(out).toContain(`${harness.address}/ui/ceremony/${ID}\n`);
  });

  it("watch asks for the id on a sealed node", async () => {
    harness.routes = { "GET /v1/sys/ceremony": [503, { errors: ["Vault is sealed"] }] };
    const { err } = await harness.run(["ceremony", "watch"], { environment: { VAULT_MAX_RETRIES: "0" } });
    expect(err).toContain("strongroom ceremony watch ID");
    expect(err).not.toContain("operator unseal");
  });

  it("join takes no share as an argument, which others on the machine could read", async () => {
    const { code, err } = await harness.run(["ceremony", "join", ID, "c2hhcmU="]);
    expect([code, err]).toEqual([1, expect.stringContaining("Leave the share out")]);
    expect(harness.seen).toEqual([]);
  });

  it("drill sends a signature and no share", async () => {
    const key = Buffer.alloc(33, 7).toString("base64");
    const custodians = [{ share: 1, label: "Ana", proven_at: new Date().toISOString() }];
    const data = { secret_shares: 1, secret_threshold: 1, custodians, share: 1 };
    harness.routes = {
      "GET /v1/sys/custodians/proof": [200, { data: { barrier_id: "07".repeat(16), generation: 1, time: 5 } }],
      "PUT /v1/sys/custodians/proof": [200, { data }],
    };
    const { code, out } = await harness.run(["ceremony", "drill"], { typed: key });
    expect([code, out]).toEqual([0, expect.stringContaining("Success! Share 1 exists.")]);
    const sent = harness.seen.at(-1)?.body ?? "";
    expect(Object.keys(JSON.parse(sent) as object)).toEqual(["commitment", "signature", "time"]);
    expect(sent).not.toContain("07070707");
  });
});

describe("a root token", () => {
  it("is decoded only with its own one-time password", () => {
    const otp = oneTimePassword(28);
    const token = "hvs.abcdefghijklmnopqrstuvwx";
    const encoded = Buffer.from(Buffer.from(token).map((byte, i) => byte ^ otp.charCodeAt(i))).toString("base64");
    expect(decodeRootToken(encoded.replace(/=+$/, ""), otp)).toBe(token);
    expect(() => decodeRootToken(encoded, otp.slice(1))).toThrow(/lengths differ/);
    expect(() => decodeRootToken(encoded, "")).toThrow(/-otp/);
  });
});

describe("a file with a PGP key", () => {
  it("may be binary, armored or base64", () => {
    const directory = mkdtempSync(join(tmpdir(), "pgp-"));
    const key = Buffer.concat([Buffer.from([0x99, 1]), Buffer.alloc(70, 0xab)]);
    const base64 = key.toString("base64");
    const armored = `-----BEGIN PGP PUBLIC KEY BLOCK-----\nComment: Ana\n\n${base64.slice(0, 64)}\n${base64.slice(64)}\n=AbCd\n-----END PGP PUBLIC KEY BLOCK-----\n`;
    try {
      for (const content of [
        key,
        armored,
        armored.replaceAll("\n", "\r\n"),
        armored.replace("Comment: Ana\n", ""),
        `${base64}\n`,
        `\ufeff${base64}`,
        Buffer.from(`\ufeff${armored}`, "utf16le"),
      ]) {
        const file = join(directory, "key");
        writeFileSync(file, content);
        expect(readPgpKey(file)).toBe(base64);
      }
      expect(() => readPgpKey(join(directory, "missing"))).toThrow(/Cannot read the PGP key/);
      expect(() => readPgpKey("keybase:ana")).toThrow(/Download the public key/);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
