/**
 * The forms that are not generated, and the commands that they show, store the same. Each form is saved with awkward
 * texts. The change is undone, and its command then goes through a real shell and the real tool.
 */
import { dirname, join } from "node:path";
import { run } from "@strongroom/cli/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { AWKWARD, argumentsOf, SEED } from "../../quick/routes/shell-words.ts";
import { browsers, button, logIn } from "./browser.ts";
import { consoleCluster } from "./console-cluster.ts";

type Texts = Readonly<Record<"name" | "key" | "value", string>>;

interface WrittenForm {
  readonly page: string;
  /** The buttons that open the form, and that add rows to it. */
  readonly open: readonly string[];
  readonly verb: string;
  /** The text for each field, by its label. A list takes its first choice. */
  readonly fields: (texts: Texts) => Readonly<Record<string, string>>;
  /** The path that shows what was stored. */
  readonly stored: (texts: Texts) => string;
  /** Restores the state before the form was saved. By default it deletes the path. */
  readonly undo?: (texts: Texts) => Promise<unknown>;
}

const SAMPLES = Number(process.env["FORM_SAMPLES"] ?? 2);
/** The members that differ between any two writes. */
const GENERATED = /^(?:id|uuid|accessor|settings_digest|.*_time|.*version)$/;
const ADMIN = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';

const free = fc.string({
  unit: fc.constantFrom(...AWKWARD.filter((each) => !/[\r\n]/.test(each))),
  minLength: 1,
  maxLength: 4,
});
const texts = fc.record({
  name: fc.string({ unit: fc.constantFrom(..."-=@'$,é".split("")), maxLength: 3 }).map((text) => `${text}n`),
  key: free,
  value: free,
});

const admin = { token: "", entity: "" };
const newPage = browsers();
const nodes = consoleCluster(1, async ({ api }) => {
  await api("POST", "sys/policies/acl/admin", { policy: ADMIN });
  await api("POST", "sys/auth/userpass", { type: "userpass" });
  await api("POST", "auth/userpass/users/ada", { password: "pw", token_policies: "admin" });
  admin.token = (await api("POST", "auth/userpass/login/ada", { password: "pw" })).auth.client_token;
  admin.entity = String((await api("POST", "identity/entity", { name: "bea" })).data.id);
  const approvers = await api("POST", "identity/group", { name: "leads", member_entity_ids: [admin.entity] });
  await api("POST", "identity/group", {
    name: "on-call",
    approver_group_ids: [approvers.data.id],
    max_access_ttl: "4h",
  });
  await api("POST", "identity/mfa/method/totp", { issuer: "Shop" });
  await api("POST", "secret/data/source", { data: { password: "first" } });
  await renewSecret();
});

async function send(method: "GET" | "POST" | "DELETE", target: string, body?: object) {
  const [path = "", search] = target.split("?");
  const query = Object.fromEntries(new URLSearchParams(search));
  const request = { method, path, query, token: admin.token, ...(body && { body: JSON.stringify(body) }) };
  const { status, text } = await nodes.cluster.request(0, request);
  return status < 300 ? JSON.parse(text || "{}").data : undefined;
}

async function renewSecret(): Promise<void> {
  await send("DELETE", "secret/metadata/app");
  await send("POST", "secret/data/app", { data: { password: "first" } });
}

const below =
  (folder: string) =>
  ({ name }: Texts) =>
    folder + name;
/** Mounts and namespaces take few signs in their names. */
const plain = (name: string): string => name.replaceAll(/[^-n]/g, "_");
const BEA = (): string => `identity/entity/id/${admin.entity}`;

const FORMS: Readonly<Record<string, WrittenForm>> = {
  "a new person": {
    page: "people",
    open: ["New person"],
    verb: "Create",
    fields: ({ name, value }) => ({ Name: name, Policies: `p${value}` }),
    stored: below("identity/entity/name/"),
  },
  "a new group": {
    page: "people/groups",
    open: ["New group"],
    verb: "Create",
    fields: ({ name }) => ({ Name: name, Policies: "shop, pay" }),
    stored: below("identity/group/name/"),
  },
  "the details of a person": {
    page: "access/entities/bea",
    open: ["Edit details", "Add metadata"],
    verb: "Save",
    fields: ({ name, key, value }) => ({ Name: name, "Key 1": key, "Value 1": value }),
    stored: BEA,
    undo: () => send("POST", BEA(), { name: "bea", metadata: {} }),
  },
  "a login of a person": {
    page: "access/entities/bea",
    open: ["Add login"],
    verb: "Add",
    fields: ({ value }) => ({ "Login method": "userpass", "User name": value }),
    stored: BEA,
    undo: async () => send("DELETE", `identity/entity-alias/id/${(await send("GET", BEA())).aliases[0]?.id}`),
  },
  "an MFA enforcement": {
    page: "people/mfa",
    open: ["Add enforcement"],
    verb: "Save",
    fields: ({ name }) => ({ Name: name, Methods: "Shop", People: "bea" }),
    stored: below("identity/mfa/login-enforcement/"),
  },
  "a request to join a group": {
    page: "approvals",
    open: ["Ask to join"],
    verb: "Ask",
    fields: ({ value }) => ({ Reason: `r${value}`, Duration: "90m" }),
    stored: () => "sys/approvals?mine=true",
    undo: async () => {
      for (const { id } of (await send("GET", "sys/approvals?mine=true")).requests) {
        await send("POST", "sys/approvals/withdraw", { accessor: id });
      }
    },
  },
  "an engine": {
    page: "engines",
    open: ["Enable"],
    verb: "Enable",
    fields: ({ name }) => ({ Path: plain(name) }),
    stored: () => "sys/mounts",
    undo: ({ name }) => send("DELETE", `sys/mounts/${plain(name)}`),
  },
  "a namespace": {
    page: "access/namespaces",
    open: ["Create"],
    verb: "Create",
    fields: ({ name }) => ({ Name: plain(name) }),
    stored: () => "sys/namespaces?list=true",
    undo: async ({ name }) => {
      await send("DELETE", `sys/namespaces/${plain(name)}`);
      await expect.poll(() => send("GET", "sys/namespaces?list=true"), { timeout: 30_000 }).toBeUndefined();
    },
  },
  "an audit device": {
    page: "audit/devices",
    open: ["Enable"],
    verb: "Enable",
    fields: ({ name, value }) => ({
      "File on each node": join(dirname(nodes.cluster.caCertificateFile), `audit${value}.log`),
      Name: name,
    }),
    stored: () => "sys/audit",
    undo: (each) => send("DELETE", below("sys/audit/")(each)),
  },
  "a rotation": {
    page: "secrets/secret/app?view=rotation",
    open: ["Set a schedule"],
    verb: "Save",
    fields: ({ key }) => ({ Period: "90m", Key: key }),
    stored: () => "secret/rotation/app",
  },
  "the metadata of a secret": {
    page: "secrets/secret/app?view=versions",
    open: ["Edit metadata", "Add a custom key"],
    verb: "Save",
    fields: ({ key, value }) => ({ "Versions kept": "7", "Custom key 1": key, "Custom value 1": value }),
    stored: () => "secret/metadata/app",
    undo: renewSecret,
  },
  "a reference": {
    page: "secrets/secret/app?view=references",
    open: ["Follow a secret"],
    verb: "Follow",
    fields: ({ key, value }) => ({
      Key: key.replaceAll("=", "k"),
      Source: `${value.replaceAll("{", "")}{{secret/source#password}}`,
    }),
    stored: () => "secret/data/app",
    undo: renewSecret,
  },
  "a copy of a secret": {
    page: "secrets/secret/app",
    open: ["Copy or move"],
    verb: "Copy secret",
    fields: ({ name }) => ({ "New name": name }),
    stored: below("secret/metadata/"),
  },
};

/** Reads a path without its generated members, and without the requests that were withdrawn. */
async function stateAt(path: string): Promise<unknown> {
  const text = JSON.stringify((await send("GET", path)) ?? null, (name, value) => {
    if (name === "requests") return value.filter(({ state }: { state: string }) => state === "pending");
    return GENERATED.test(name) ? undefined : value;
  });
  return JSON.parse(text);
}

describe("a form that is not generated, and its command", () => {
  it("store the same", { timeout: 300_000 }, async () => {
    const page = await newPage();
    await logIn(page, nodes.url(""), admin.token);
    const dialog = page.getByRole("dialog");
    const environment = {
      VAULT_ADDR: new URL(nodes.url("")).origin,
      VAULT_CACERT: nodes.cluster.caCertificateFile,
      VAULT_TOKEN: admin.token,
    };
    const save = async (form: WrittenForm, sample: Texts): Promise<string> => {
      await page.goto(nodes.url(form.page));
      for (const name of form.open) await button(page, name).click();
      for (const [label, text] of Object.entries(form.fields(sample))) {
        const field = dialog.getByLabel(label, { exact: true });
        await field.fill(text);
        if ((await field.getAttribute("role")) === "combobox")
          await dialog.getByRole("listbox").getByRole("option").first().click();
      }
      const line = await dialog.locator(".command code").textContent();
      await button(dialog, form.verb).click();
      await expect
        .poll(async () => (await dialog.count()) === 0 || (await dialog.getByRole("alert").count()) > 0, {
          interval: 10,
          timeout: 30_000,
        })
        .toBe(true);
      return line ?? "";
    };
    for (const [index, [title, form]] of Object.entries(FORMS).entries()) {
      let saved = 0;
      for (const sample of fc.sample(texts, { seed: SEED + index, numRuns: SAMPLES })) {
        const path = form.stored(sample);
        const undo = () => form.undo?.(sample) ?? send("DELETE", path);
        const before = await stateAt(path);
        const line = await save(form, sample);
        const byForm = await stateAt(path);
        if (JSON.stringify(byForm) !== JSON.stringify(before)) saved++;
        await undo();
        expect(await stateAt(path), `the undoing of ${title}`).toEqual(before);
        const { err } = await run(argumentsOf([line])[0] ?? [], { environment });
        expect.soft(await stateAt(path), `${title}: ${line}\n${err}`).toEqual(byForm);
        await undo();
      }
      expect.soft(saved, `the saved samples of ${title}`).toBeGreaterThan(0);
    }
  });
});
