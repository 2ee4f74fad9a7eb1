import { keysOf } from "@strongroom/cloud/aws";
import { CLAIM_MS } from "@strongroom/cloud/engines";
import { present } from "@strongroom/runtime";
import { beforeAll, beforeEach, describe, expect, it } from "vitest";
import { EffectMount, WITHOUT_PAUSES } from "../testing/effect-mount.ts";
import { EngineTrials } from "../testing/faults/engine-trials.ts";
import { faultContract } from "../testing/faults/fault-contract.ts";
import { HttpProxy } from "../testing/faults/http-proxy.ts";
import { MortalNode } from "../testing/mortal-node.ts";
import { awsFactory } from "./backend.ts";
import { ROOT, storedConnection } from "./config-rows.ts";
import { ROLES } from "./role-row.ts";
import { sessionPolicies } from "./session-policies.ts";
import { EXPOSED_KEY } from "./static/path-creds.ts";
import { STATIC_ROLES } from "./static/role-row.ts";
import { ACCOUNT, type Keys, Moto, policyAllowing } from "./testing/moto.ts";

const moto = new Moto();
const node = new MortalNode(moto, /^POST /);
const mount = new EffectMount(awsFactory);
mount.beforeCommit = node.step;
mount.nowMs = Date.now();
/** A dead node repeats no call. */
const TIMERS: typeof mount.timers = {
  after(delayMs, callback) {
    if (node.isDead) throw new Error("the node is dead");
    return WITHOUT_PAUSES.after(delayMs, callback);
  },
};
mount.timers = TIMERS;

const PERMISSIONS = {
  policy_document: policyAllowing("iam:ListUsers"),
  policy_arns: `${ACCOUNT}:policy/roles`,
  iam_groups: "staff",
};
const ASSUMED = { credential_type: "assumed_role", role_arns: `${ACCOUNT}:role/deploy` };

const write = async (path: string, body: object) =>
  expect(await mount.ask(`POST ${path}`, body)).toMatchObject({ status: 204 });
const users = async () =>
  (await moto.iam((iam) => iam.listUsers())).Users?.map(({ UserName }) => UserName).filter((name) => name !== "engine");

async function creds(request: string, body?: object): Promise<Keys> {
  const { error, text } = await mount.ask(request, body);
  expect(error).toBe(undefined);
  const { access_key, secret_key, security_token } = JSON.parse(text);
  return { accessKey: access_key, secretKey: secret_key, sessionToken: security_token ?? "" };
}

/** Runs `operation` with a node that dies after 0, 1, 2, … steps, and returns the steps that it needs. */
async function dieAtEachStep(operation: () => Promise<unknown>, recover: () => Promise<void>): Promise<number> {
  for (let steps = 0; ; steps++) {
    node.live(steps);
    await operation().catch(() => undefined);
    const survived = !node.isDead;
    node.live();
    await recover();
    if (survived) return steps;
  }
}

beforeAll(async () => {
  await moto.iam(async (iam) => {
    await iam.createPolicy({ PolicyName: "roles", PolicyDocument: policyAllowing("iam:ListRoles") });
    for (const GroupName of ["staff", "empty"]) await iam.createGroup({ GroupName });
    await iam.putGroupPolicy({
      GroupName: "staff",
      PolicyName: "groups",
      PolicyDocument: policyAllowing("iam:ListGroups"),
    });
  });
  await write("config/root", moto.fields(await moto.createUser("engine"), await node.listen()));
  await write("roles/app", { credential_type: "iam_user", ...PERMISSIONS, user_path: "/apps/", iam_tags: "team=shop" });
});

describe("IAM users", () => {
  it("are deleted in their own account after the key was replaced by that of another", async () => {
    const own = storedConnection(mount.storage);
    await creds("GET creds/app");
    const role = { RoleArn: "arn:aws:iam::210987654321:role/other", RoleSessionName: "other" };
    const session = keysOf((await moto.sts((sts) => sts.assumeRole(role))).Credentials);
    await write("config/root", moto.fields(session));
    expect((await moto.iam((iam) => iam.listUsers(), session)).Users).toEqual([]);
    await mount.revoke(mount.lease);
    expect(await users()).toEqual([]);
    await write("config/root", moto.fields(own, Number(new URL(own.iamEndpoint).port)));
  });

  it("have the permissions of their role until their lease ends", async () => {
    await write("config/lease", { lease: "2h", lease_max: "3h" });
    const keys = await creds("GET creds/app");
    const { lease } = mount;
    expect(lease.expireTimeMs).toBe(mount.nowMs + 7_200_000);
    const { User } = await moto.iam((iam) => iam.getUser({ UserName: lease.internal["username"] as string }));
    expect(User).toMatchObject({
      Path: "/apps/",
      UserName: expect.stringMatching(/^vault-.*app-\d+-\w+$/),
      Tags: [{ Key: "team", Value: "shop" }],
    });
    await moto.strictly(async () => {
      await moto.iam((iam) => Promise.all([iam.listUsers(), iam.listRoles(), iam.listGroups()]), keys);
      await expect(moto.iam((iam) => iam.listPolicies(), keys)).rejects.toThrow("AccessDenied");
      await mount.revoke(lease);
      await expect(moto.iam((iam) => iam.listUsers(), keys)).rejects.toThrow("InvalidClientTokenId");
    });
    await mount.revoke(lease);
    expect(await users()).toEqual([]);
  });

  it("are removed if AWS refuses one of their permissions", async () => {
    await write("roles/broken", { credential_type: "iam_user", iam_groups: "none" });
    expect(await mount.ask("GET creds/broken")).toMatchObject({
      status: 400,
      error: expect.stringContaining("NoSuchEntity"),
    });
    await mount.revoke();
    expect(await users()).toEqual([]);
  });

  it("do not replace a user that has their name", async () => {
    await write("config/root", { username_template: "engine" });
    expect((await mount.ask("GET creds/app")).error).toContain("EntityAlreadyExists");
    expect(mount.leases.size).toBe(0);
    await write("config/root", { username_template: "" });
  });

  it("end with their leases, wherever a node fails while it creates or revokes one", async () => {
    const life = async (): Promise<void> => {
      await creds("GET creds/app");
      await mount.revoke(mount.lease);
    };
    const steps = await dieAtEachStep(life, async () => {
      await mount.revoke();
      expect(await users()).toEqual([]);
    });
    expect(steps).toBe(31);
  }, 300_000);
});

describe("credentials of STS", () => {
  it("are those of the assumed role, for at most the role's lifetime", async () => {
    await write("roles/deploy", { ...ASSUMED, max_sts_ttl: "30m" });
    const keys = await creds("POST sts/deploy", { ttl: "2h", role_session_name: "job 7" });
    expect((await moto.sts((sts) => sts.getCallerIdentity(), keys)).Arn).toContain(":assumed-role/deploy/job_7");
    expect(mount.lease.expireTimeMs).toBe(mount.nowMs + 1_800_000);
    await mount.revoke(mount.lease);
  });

  it.each([{ credential_type: "federation_token", ...PERMISSIONS }, { credential_type: "session_token" }])(
    "are issued as a $credential_type",
    async (role) => {
      await write(`roles/${role.credential_type}`, role);
      expect((await creds(`GET sts/${role.credential_type}`)).sessionToken).not.toBe("");
    },
  );

  it("are limited by the policies of the role and of its groups", async () => {
    const role = present(ROLES.read(mount.storage, "app"), "the role exists");
    expect(await sessionPolicies(storedConnection(mount.storage), role, AbortSignal.timeout(50_000))).toEqual({
      Policy: expect.stringMatching(/iam:ListUsers.*iam:ListGroups/),
      PolicyArns: [{ arn: PERMISSIONS.policy_arns }],
    });
  });

  it.each([
    [ASSUMED, { role_arn: `${ACCOUNT}:role/admin` }, "role_arn must be"],
    [ASSUMED, { ttl: "1m" }, "at least 15m"],
    [{ ...ASSUMED, iam_groups: "empty" }, {}, "that have policies"],
    [{ credential_type: "federation_token" }, {}, "needs policy_arns"],
  ])("are refused for %j and %j", async (role, request, reason) => {
    await mount.ask("DELETE roles/other");
    await write("roles/other", role);
    expect(await mount.ask("POST sts/other", request)).toMatchObject({
      status: 400,
      error: expect.stringContaining(reason),
    });
  });
});

describe("the engine's access key", () => {
  const stored = () => storedConnection(mount.storage);
  const keyIds = async () =>
    (await moto.iam((iam) => iam.listAccessKeys({ UserName: "engine" }))).AccessKeyMetadata?.map(
      ({ AccessKeyId }) => AccessKeyId,
    );

  it("is the user's only key after a rotation, wherever the node fails", async () => {
    const first = stored().accessKey;
    const steps = await dieAtEachStep(
      () => mount.ask("POST config/rotate-root"),
      async () => {
        mount.nowMs += CLAIM_MS;
        await moto.strictly(() => mount.tick());
        expect([await keyIds(), stored().rotation]).toEqual([[stored().accessKey], undefined]);
      },
    );
    expect(steps).toBe(15);
    expect(stored().accessKey).not.toBe(first);
    expect((await mount.ask("GET config/root")).text).not.toContain(stored().secretKey);
  }, 300_000);

  it.each(["before", "after"])(
    "is the only one if a stored rotation without a mark has stopped %s the switch",
    async (when) => {
      const old = stored();
      const created = keysOf((await moto.iam((iam) => iam.createAccessKey({ UserName: "engine" }))).AccessKey);
      const begun = { userName: "engine", otherKeys: [], startedMs: mount.nowMs, busyUntilMs: mount.nowMs + 50_000 };
      const switched = { ...old, ...created, rotation: { ...begun, oldKey: old.accessKey } };
      const left = when === "before" ? { ...old, rotation: begun } : switched;
      ROOT.write(mount.storage, { connection: left, usernameTemplate: "" });
      mount.nowMs += 50_000;
      await moto.strictly(() => mount.tick());
      expect([await keyIds(), stored()]).toEqual([[left.accessKey], { ...left, rotation: undefined }]);
    },
  );

  it("stays valid for a margin on both sides of the switch", async () => {
    const old = stored().accessKey;
    const seen: unknown[] = [];
    const look = async () => seen.push([stored().accessKey, stored().rotation, await keyIds()]);
    mount.timers = { after: (_delayMs, callback) => WITHOUT_PAUSES.after(0, () => void look().then(callback)) };
    await mount.ask("POST config/rotate-root");
    mount.timers = TIMERS;
    const next = stored().accessKey;
    const row = { userName: "engine", otherKeys: [], startedMs: mount.nowMs, busyUntilMs: mount.nowMs + CLAIM_MS };
    expect(seen).toEqual([
      [old, { ...row, oldKey: next }, [old, next]],
      [next, { ...row, oldKey: old }, [old, next]],
    ]);
  });

  it("is rotated once when its period has passed, even by two leaders", async () => {
    await write("config/root", { rotation_period: "1h" });
    mount.nowMs += 3_600_000;
    const [before, commits] = [stored().accessKey, new Set<string>()];
    mount.beforeCommit = () => commits.add(stored().accessKey);
    await Promise.allSettled([mount.tick(), mount.tick()]);
    await mount.tick();
    mount.beforeCommit = node.step;
    expect([[...commits], await keyIds()]).toEqual([[before, stored().accessKey], [stored().accessKey]]);
    await write("config/root", { rotation_period: 0 });
  });

  it("is rotated by one request at a time", async () => {
    mount.beforeEffect = async () => expect(await mount.ask("POST config/rotate-root")).toMatchObject({ status: 429 });
    expect(await mount.data("POST config/rotate-root")).toEqual({ access_key: stored().accessKey });
    mount.beforeEffect = () => Promise.resolve();
  });

  it("stays if the user has no room for another", async () => {
    await moto.iam((iam) => iam.createAccessKey({ UserName: "engine" }));
    const before = await keyIds();
    expect((await mount.ask("POST config/rotate-root")).error).toContain("LimitExceeded");
    expect([await keyIds(), stored().rotation]).toEqual([before, undefined]);
  });
});

describe("a static role", () => {
  const HOUR_MS = 3_600_000;
  const ROLE = { username: "batch", rotation_period: "1h" };
  const held = async () => (await creds("GET static-creds/batch")).accessKey;
  const addKey = async () => keysOf((await moto.iam((iam) => iam.createAccessKey({ UserName: "batch" }))).AccessKey);
  const keyIds = async () =>
    ((await moto.iam((iam) => iam.listAccessKeys({ UserName: "batch" }))).AccessKeyMetadata ?? []).map(
      ({ AccessKeyId }) => AccessKeyId ?? "",
    );
  const after = async (waitMs: number) => {
    mount.nowMs += waitMs;
    await mount.tick();
  };
  /** The key that the user had before the role. */
  let own: Keys;

  beforeEach(async () => {
    own = await moto.createUser("batch");
    return async () => {
      await after(CLAIM_MS);
      expect(await mount.ask("DELETE static-roles/batch")).toMatchObject({ status: 204 });
      for (const AccessKeyId of await keyIds())
        await moto.iam((iam) => iam.deleteAccessKey({ UserName: "batch", AccessKeyId }));
      await moto.iam((iam) => iam.deleteUserPolicy({ UserName: "batch", PolicyName: "all" }));
      await moto.iam((iam) => iam.deleteUser({ UserName: "batch" }));
    };
  });

  it("hands out a key that stays valid for two periods, and deletes its keys with it", async () => {
    const shown = { id: expect.stringMatching(/\w/), name: "batch", username: "batch", rotation_period: 3600 };
    mount.beforeEffect = async () => expect(await mount.ask("GET static-creds/batch")).toMatchObject({ status: 429 });
    expect(await mount.data("POST static-roles/batch", ROLE)).toEqual(shown);
    mount.beforeEffect = () => Promise.resolve();
    const first = await creds("GET static-creds/batch");
    await moto.strictly(async () => void (await moto.iam((iam) => iam.listUsers(), first)));
    await after(HOUR_MS - 1);
    expect(await keyIds()).toEqual([own.accessKey, first.accessKey]);
    await after(1);
    expect(await keyIds()).toEqual([first.accessKey, await held()]);
    const { expiration } = (await mount.data("GET static-creds/batch")) as { expiration: string };
    expect(Date.parse(expiration)).toBe(mount.nowMs + HOUR_MS);
    await write("rotate-role/batch", {});
    expect(await keyIds()).not.toContain(first.accessKey);
    await mount.ask("DELETE static-roles/batch");
    expect([await keyIds(), (await mount.ask("GET static-creds/batch")).status]).toEqual([[], 404]);
  });

  it("keeps the key that clients have, and no lost one, wherever the node fails in a rotation", async () => {
    await mount.ask("POST static-roles/batch", ROLE);
    let before = await held();
    const steps = await dieAtEachStep(
      () => after(HOUR_MS),
      async () => {
        expect(await keyIds()).toEqual(expect.arrayContaining([before, await held()]));
        await after(CLAIM_MS);
        expect(await keyIds()).toEqual([before, await held()]);
        before = await held();
      },
    );
    expect(steps).toBe(12);
  }, 300_000);

  it("is whole or gone, wherever the node fails in its creation or deletion", async () => {
    const life = async (): Promise<void> => {
      await mount.respond("POST static-roles/batch", ROLE);
      await mount.respond("DELETE static-roles/batch");
    };
    const steps = await dieAtEachStep(life, async () => {
      await after(CLAIM_MS);
      if ((await mount.ask("GET static-roles/batch")).status === 200) expect(await keyIds()).toContain(await held());
      await mount.ask("DELETE static-roles/batch");
      expect((await keyIds()).filter((id) => id !== own.accessKey)).toEqual([]);
    });
    expect(steps).toBe(19);
  }, 300_000);

  it("leaves the keys alone while it is paused, and gets one if its own is gone when the pause ends", async () => {
    const paused = { ...ROLE, paused: true, access_key: own.accessKey, secret_key: own.secretKey };
    await mount.ask("POST static-roles/batch", paused);
    await after(9 * HOUR_MS);
    expect((await mount.ask("POST rotate-role/batch")).error).toContain("paused");
    await mount.ask("DELETE static-roles/batch");
    await mount.ask("POST static-roles/batch", paused);
    await mount.ask("POST static-roles/batch", { paused: false });
    await after(HOUR_MS - 1);
    expect([await keyIds(), await held()]).toEqual([[own.accessKey], own.accessKey]);
    await mount.ask("POST static-roles/batch", { paused: true });
    await moto.iam((iam) => iam.deleteAccessKey({ UserName: "batch", AccessKeyId: own.accessKey }));
    await mount.ask("POST static-roles/batch", { paused: false });
    expect(await keyIds()).toEqual([await held()]);
  });

  it("does not touch a new user with the name of its own", async () => {
    await mount.ask("POST static-roles/batch", ROLE);
    const role = STATIC_ROLES.require(mount.storage, "batch");
    STATIC_ROLES.write(mount.storage, "batch", { ...role, userId: "of-a-deleted-user" });
    const before = await keyIds();
    expect((await mount.ask("POST rotate-role/batch")).error).toContain("another user now");
    await mount.ask("DELETE static-roles/batch");
    expect([await keyIds(), STATIC_ROLES.read(mount.storage, "batch")]).toEqual([before, undefined]);
  });

  it("replaces the older of two keys, and has one user that no other role has", async () => {
    const newer = await addKey();
    await mount.ask("POST static-roles/batch", ROLE);
    for (const [name, fields, message] of [
      ["other", { ...ROLE, username: "BATCH", paused: true }, "already rotates"],
      ["other", { ...ROLE, username: "engine" }, "the engine's own user"],
      ["other", { ...ROLE, username: "nobody" }, "no user nobody"],
      ["other", { rotation_period: "1h" }, "username must be"],
      ["batch", { rotation_period: 59 }, "60 seconds or more"],
      ["batch", { username: "engine" }, "cannot be changed"],
      ["batch", { access_key: "a", secret_key: "b" }, "only a paused role"],
    ] as const)
      expect(await mount.ask(`POST static-roles/${name}`, fields)).toMatchObject({
        status: 400,
        error: expect.stringContaining(message),
      });
    expect([await keyIds(), await mount.data("LIST static-roles")]).toEqual([
      [newer.accessKey, await held()],
      { keys: ["batch"] },
    ]);
  });

  it("counts a key that a client has read as exposed until it is deleted", async () => {
    await mount.ask("POST static-roles/batch", ROLE);
    const read = { timeMs: mount.nowMs + 5000, version: 0, isWebhook: false };
    const known = () =>
      [...EXPOSED_KEY.seen({ storage: mount.storage, name: "batch", nowMs: mount.nowMs }, read)].flatMap(({ values }) =>
        values.map(({ digest }) => digest),
      );
    const first = await held();
    for (const expected of [[first], [first], []]) {
      expect(known()).toEqual(expected);
      await after(HOUR_MS);
    }
  });
});

describe("settings", () => {
  it.each([
    ["roles/bad", {}],
    ["roles/bad", { credential_type: "session_token", policy_arns: "a" }],
    ["roles/bad", { credential_type: "iam_user", policy_document: "{" }],
    ["roles/bad", { credential_type: "iam_user", user_path: "apps" }],
    ["roles/bad", { ...ASSUMED, default_sts_ttl: "2h", max_sts_ttl: "1h" }],
    ["config/root", { access_key: "other" }],
    ["config/root", { region: "a/b" }],
    ["config/root", { iam_endpoint: "http://a:b@127.0.0.1:1" }],
    ["config/root", { username_template: '{{printf "%x" 1}}' }],
  ])("of %s are refused with %j", async (path, fields) => {
    expect(await mount.ask(`POST ${path}`, fields)).toMatchObject({ status: 400 });
  });
});

describe("the engine behind a proxy", () => {
  const proxy = new HttpProxy({ url: () => `http://127.0.0.1:${moto.port}`, hasStaleReads: true });
  const own = Object.assign(new EffectMount(awsFactory), { nowMs: Date.now() });
  const objects = () =>
    moto.iam(async (iam) => {
      const names = (await iam.listUsers()).Users?.map(({ UserName = "" }) => UserName) ?? [];
      for (const UserName of ["faults-root", "faults-batch", "faults-other"])
        for (const { AccessKeyId = "" } of (await iam.listAccessKeys({ UserName })).AccessKeyMetadata ?? [])
          names.push(AccessKeyId);
      return names;
    });
  const trials = new EngineTrials({ mount: own, objects });
  const logIn = ({ access_key: accessKey = "", secret_key: secretKey = "" }) =>
    moto.strictly(async () => void (await moto.iam((iam) => iam.listUsers(), { accessKey, secretKey })));
  const works = (keys: object) =>
    logIn(keys).then(
      () => true,
      () => false,
    );
  beforeAll(async () => {
    await trials.must("POST config/root", moto.fields(await moto.createUser("faults-root"), proxy.port));
    await trials.must("POST roles/app", { credential_type: "iam_user", ...PERMISSIONS });
    await moto.createUser("faults-batch");
    const { accessKey: AccessKeyId } = await moto.createUser("faults-other");
    await moto.iam((iam) => iam.deleteAccessKey({ UserName: "faults-other", AccessKeyId }));
    await trials.must("POST static-roles/batch", { username: "faults-batch", rotation_period: "10000h" });
  });
  const batch = { rotate: "POST rotate-role/batch", read: "GET static-creds/batch" };
  faultContract({
    covers: "aws",
    proxy,
    sample: 2,
    operations: {
      ...trials.leased("a user", "GET creds/app", works),
      ...trials.rotated("a key", { ...batch, works, keepsPrevious: true }),
      ...trials.owner("a static role", {
        path: "static-roles/other",
        body: () => ({ username: "faults-other", rotation_period: "10000h" }),
        use: async () => logIn(await trials.must("GET static-creds/other")),
      }),
      ...trials.root("POST config/rotate-root", async () => {
        await trials.cycle("GET creds/app");
        const { accessKey, secretKey } = storedConnection(own.storage);
        return logIn({ access_key: accessKey, secret_key: secretKey });
      }),
    },
  });
});
