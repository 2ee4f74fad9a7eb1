import { serve } from "@strongroom/network/testing";
import { encodeRemoval, removedNodeKey, runTransaction } from "@strongroom/storage";
import { authOf } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import {
  actions,
  address,
  commands,
  confirm,
  fill,
  labels,
  notices,
  press,
  rows,
  sees,
  shows,
  submit,
  text,
  title,
} from "./page.ts";
import { Site } from "./site.ts";

const PATH = "secret/data/shop/db";
const withoutIds = (label: string) => () =>
  rows(label)().map((row) => row.replaceAll(/(token|id) [0-9a-f]{6,}/g, "$1 ID"));
let mia = { id: "", token: "" };

const site: Site = new Site(async () => {
  await site.write(PATH, { data: { password: "first" } });
  await site.write("secret/rotation/shop/db", { period: "720h", key: "password" });
  await site.policy("shop", { "secret/data/shop/*": "read" });
  mia = await site.person("mia", ["shop"]);
  await site.read(PATH, { token: mia.token });
  await expect(site.read("secret/data/other", { token: mia.token })).rejects.toThrow("permission denied");
});

describe("the audit trail", () => {
  it("is searched by a filter that is in the address", async () => {
    await site.open("audit/search");
    await fill({ Client: "mia", Operation: "read" });
    await submit("Client");
    await shows(withoutIds("Requests"), [
      `TIME | mia userpass-mia · auth/userpass/users/mia · token ID | read | secret/shop/db version 1 | ok | 127.0.0.1`,
      "TIME | mia userpass-mia · auth/userpass/users/mia · token ID | read | secret/other | denied | 127.0.0.1",
    ]);
    expect([address(), commands()]).toEqual([
      "audit/search?client=mia&operation=read&since=1h",
      ["audit search -client=mia -operation=read -since=1h"],
    ]);
    await fill({ Path: "secret/shop " });
    await submit("Path");
    await shows(withoutIds("Requests"), [expect.stringContaining("secret/shop/db version 1")]);
    await fill({ "Errors only": true, Path: PATH });
    await submit("Path");
    await sees("No request matches The search covers secret/data/shop/db and all below it, since 1h.");
    await fill({ Client: "nobody" });
    await submit("Client");
    await sees("No entity, login, role, token or searched record has the name nobody.");
  });

  it("is followed live, the newest request first", async () => {
    await site.open("audit?path=secret/data/live");
    await sees("The newest 200 requests live", "Waiting for requests");
    await site.write("secret/data/live", { data: { a: "1" } });
    await expect(site.read("secret/data/live", { token: mia.token })).rejects.toThrow("permission denied");
    await shows(rows("Requests"), [
      "TIME | mia | read | secret/live | denied | 127.0.0.1 | node-1",
      "TIME | root | create | secret/live | ok | 127.0.0.1 | node-1",
    ]);
    await press("Pause");
    await shows(actions, ["Apply", "Resume"]);
  });

  it("has devices, whose credentials the page does not show", async () => {
    const { url } = await serve((_request, response) => response.end());
    await site.open("audit/devices");
    await sees("No device is enabled");
    await press("Enable");
    await fill({ Type: "HTTP", URL: `${url}/records?key=tiger`, Name: "siem" });
    await shows(commands, ["audit enable -path=siem http uri=@uri.txt"]);
    await confirm("Enable");
    await shows(rows("Audit devices"), [`siem | http | ${url}/records | starting | Disable`]);
    await site.open("audit", await site.tokenWith({ "sys/audit": "read sudo" }));
    await shows(rows("Audit devices"), [`siem | http | ${url}/records`]);
    expect([actions(), rows("Views")()]).toEqual([[], ["Devices"]]);
    await site.open("audit/devices");
    await press("Disable");
    await fill({ "Type siem to confirm": "siem" });
    await confirm("Disable");
    await sees("No device is enabled");
  });
});

describe("an incident", () => {
  it("tells a token without rights what each step needs", async () => {
    await site.open(`incident/${PATH}`, await site.tokenWith({ "secret/rotation/*": "read" }));
    await sees(
      "Your token cannot see the readers",
      "needs update and sudo on sys/policies/who-can",
      "have the secret edited",
    );
    expect([title(), actions()]).toEqual(["Incident: secret/shop/db", []]);
  });

  it("lists an application under its own name, and offers to offboard only its token", async () => {
    await site.write("secret/data/billing", { data: { key: "1" } });
    await site.policy("billing", { "secret/data/billing": "read", "auth/token/create-orphan": "update sudo" });
    const moe = await site.person("moe", ["billing"]);
    const made = await site.call("update", "auth/token/create-orphan", {
      token: moe.token,
      body: { display_name: "billing", policies: ["billing"] },
    });
    await site.read("secret/data/billing", { token: authOf(made).token });
    await site.open("incident/secret/data/billing");
    await shows(withoutIds("Readers"), [
      "token-billing made by moe · token ID | TIME version 1 | 127.0.0.1 | Requests Offboard",
      "root token ID | TIME wrote it · version 1 | 127.0.0.1 | Requests Offboard",
    ]);
    await press("Offboard token-billing");
    expect(address()).toMatch(/offboard=[0-9a-f]{12}$/);
    await shows(title, `Offboard token-billing (${address().slice(-12)})`);
    await press("Offboard now");
    await confirm("Offboard");
    await sees("Ended: the token token-billing (");
  });

  it("leads from a secret to its reader, offboards that person, and replaces the value", async () => {
    await site.open(`incident/${PATH}`);
    await shows(withoutIds("Readers"), [
      "mia userpass-mia, auth/userpass/users/mia · token ID | TIME version 1 | 127.0.0.1 | Requests Offboard",
      "root token ID | TIME wrote it · version 1 | 127.0.0.1 | Requests Offboard",
    ]);
    await expect
      .poll(rows("Holders"))
      .toContain(
        "mia userpass-mia | person | shop, line 1: secret/data/shop/* from the person's own policies | Offboard",
      );
    await press("Offboard mia");
    await shows(rows("Secrets"), ["secret/shop/db knows password; can rotate | current"]);
    expect(notices()).toEqual(["This is the plan. Nothing has been changed."]);
    expect(commands()).toEqual([`offboard -plan ${mia.id}`]);
    await press("Offboard now");
    await sees("Offboard mia? The person is disabled. All tokens");
    expect(labels()).toEqual(["Also rotate the secret that has a rotation"]);
    await confirm("Offboard");
    await shows(notices, [
      "Ended: mia cannot log in, and nothing with its origin works.",
      "1 secret needs new values. Open each one below.",
    ]);
    expect(rows("Access")()).toEqual([
      "mia | person | disabled",
      expect.stringMatching(/^userpass-mia .* \| token \| revoked$/),
    ]);
    expect(rows("Review")()).toEqual([]);
    expect(actions()).toEqual(["Repeat", "Continue"]);
    await press("Continue");
    await sees("mia disabled");
    await press("Rotate now");
    await confirm("Rotate");
    await sees("The key password has a new value.");
    expect(await site.read(PATH)).toMatchObject({ metadata: { version: 2 } });
  });

  it("lists a secret that has moved since the leaver read it", async () => {
    await site.write("secret/data/shop/mail", { data: { key: "k" } });
    const { id, token } = await site.person("max", ["shop"]);
    await site.read("secret/data/shop/mail", { token });
    await site.write("secret/move/shop/mail", { destination: "secret/store/mail" });
    await site.open(`people/${id}?view=offboard`);
    await press("Offboard now");
    await confirm("Offboard");
    await sees("Ended: max cannot log in");
    await shows(rows("Secrets"), ["secret/store/mail knows key; via secret/shop/mail | due"]);
  });

  it("withdraws the result for another period, and calls no finished offboarding a mere plan", async () => {
    const { id } = await site.person("zoe");
    await site.open(`people/${id}?view=offboard`);
    await press("Offboard now");
    await confirm("Offboard");
    await sees("Ended: zoe cannot log in");
    await fill({ Period: "Last hour" });
    await shows(commands, [`offboard -plan -since=1h ${id}`]);
    await shows(notices, ["zoe is disabled already. This is the plan for what is left."]);
    await site.open(`people/${id}?view=offboard`);
    await sees("zoe is disabled already.");
  });

  it.each([
    ["ole", "Destroy them, and end their logins", "destroy", false],
    ["pia", "Keep them, as my own", "adopt", true],
  ])("asks what becomes of the secret IDs that %s has made", async (name, choice, verb, stillWorks) => {
    const [mount, role] = [`auth/${verb}`, `auth/${verb}/role/web`];
    await site.write(`sys/${mount}`, { type: "approle" });
    await site.write(role, { token_ttl: "1h" });
    await site.policy(name, { [`${role}/secret-id`]: "update" });
    const { id, token } = await site.person(name, [name]);
    const body = { ...(await site.read(`${role}/role-id`)), ...(await site.write(`${role}/secret-id`, {}, { token })) };
    await site.open(`people/${id}?view=offboard`);
    await sees("accepts 1 secret ID that the client has made", "asks whether to destroy or to keep");
    await press("Offboard now");
    await fill({ "Secret IDs that the client has made": choice });
    await shows(commands, [`offboard -${verb}-secret-ids ${id}`]);
    await confirm("Offboard");
    await sees(`Ended: ${name} cannot log in`);
    const [login] = await Promise.allSettled([site.call("update", `${mount}/login`, { token: null, body })]);
    expect(login.status === "fulfilled").toBe(stillWorks);
  });

  it("asks before the user offboards the own login", async () => {
    await site.policy("admin", { "*": "read update sudo list" });
    const { id, token } = await site.person("ida", ["admin"]);
    await site.open(`people/${id}?view=offboard`, token);
    await sees("This would not end:", "The records that were searched show no read");
    await press("Offboard now");
    await fill({ "Go on, although this ends my own login": true });
    await shows(commands, [`offboard -self ${id}`]);
    await sees("If no other administrator is left");
  });

  it("never sends a token as the name of a client", async () => {
    await site.open(`incident/${PATH}?offboard=hvs.abc`);
    await sees("Name a token by its accessor");
    expect(JSON.stringify(site.node.auditRecords())).not.toContain("sys/offboard/hvs");
  });
});

describe("the readers of a moved secret", () => {
  it("are found under its new name, also after a move by hand to an engine without versions", async () => {
    await site.write("sys/mounts/flat", { type: "kv" });
    await site.write("secret/data/old-name", { data: { a: "1" } });
    const token = await site.tokenWith({ "secret/data/old-name": "read" }, { display_name: "eva" });
    await site.node.call("read", "secret/data/old-name", { token });
    await site.write("secret/move/old-name", { destination: "secret/new-name" });
    await site.open("incident/secret/data/new-name");
    await sees("token-eva", "version 1 · at secret/old-name", "It was moved from secret/old-name");
    await site.open("secrets/secret/new-name");
    await press("Copy or move");
    await fill({ "To engine": "flat/", "New name": "last-name" });
    await confirm("Copy secret");
    await site.open("incident/flat/last-name");
    await sees("token-eva", "It was copied from secret/new-name");
  });
});

describe("the consumers of a secret", () => {
  it("come with the readers of an old version, which can be forgotten", async () => {
    await site.write("secret/data/batch", { data: { a: "1" } });
    const token = await site.tokenWith({ "secret/data/batch": "read" }, { display_name: "cron" });
    await site.node.call("read", "secret/data/batch", { token });
    await site.write("auth/token/revoke", { token });
    await site.write("secret/data/batch", { data: { a: "2" } });
    await site.open("secrets/secret/batch?view=consumers");
    await shows(rows("Readers of an old version"), [expect.stringMatching(/^token-cron .+, ended .+ Forget$/)]);
    await press("Forget");
    await confirm("Forget");
    await expect.poll(text).not.toContain("old version");
  });

  it("are listed with their rollout, which is resumed", async () => {
    const { created_time: time } = await site.write("secret/data/web", { data: { a: "1" } });
    await site.open("secrets/secret/web?view=consumers");
    await sees("No consumer reports on this secret");
    const token = await site.tokenWith({ "secret/data/web": "read" }, { display_name: "web" });
    const own = { host: "web-1", instance: "shop", group: "web" };
    const turn = { ...own, turn: "0123456789abcdef" };
    await site.write(
      "sys/consumer-reports",
      { host: own.host, instance: own.instance, secrets: [{ path: "secret/data/web", version: 1, time }] },
      { token },
    );
    await site.write("sys/rollouts/join", own, { token });
    await site.write("sys/rollouts/take", turn, { token });
    await site.write("sys/rollouts/finish", { ...turn, result: "failed", reason: "exit code 1" }, { token });
    await site.write("secret/data/web", { data: { a: "2" } });
    await site.open("secrets/secret/web?view=consumers");
    await shows(rows("Consumers"), [expect.stringMatching(/^web-1\/shop \| .+ \| 1 \| outdated \| TIME \| Forget$/)]);
    await sees(
      "The old value may still be in use",
      "Consumers 1 outdated",
      "stopped web-1/shop: failed, exit code 1 (TIME)",
    );
    await press("Resume");
    await confirm("Resume");
    await expect.poll(text).not.toContain("exit code 1");
    await press("Forget");
    await shows(commands, ["consumers -forget=web-1/shop secret/web"]);
    await confirm("Forget");
    await expect.poll(actions).toEqual(["Report a leak"]);
  });
});

// The gap stays, so this comes last.
describe("the list of readers", () => {
  it("names a node whose records it could not search", async () => {
    await site.open(`incident/${PATH}`);
    await sees("userpass-mia");
    expect(text()).not.toContain("The result is incomplete.");
    const removal = encodeRemoval(Math.floor(site.store.logTimeMs()));
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    await runTransaction(site.store, (tx) => tx.put(removedNodeKey(3), 0, removal), wait);
    await site.open(`incident/${PATH}`);
    await sees("The result is incomplete.", "id-3: its records");
  });
});
