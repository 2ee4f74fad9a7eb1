import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Reader } from "@strongroom/delivery";
import { fromUtf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { afterAll, describe, expect, it, vi } from "vitest";
import { InputWatch } from "./input-watch.ts";
import { compileTemplate, renderTemplate } from "./render.ts";
import type { TemplateSettings } from "./types.ts";

const folder = mkdtempSync(join(tmpdir(), "strongroom-templates-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const AWAY = new Error("the server is away");
const reader: Reader = {
  secret: async (path) => {
    if (path === "away") throw AWAY;
    const secret = { data: {}, kvVersion: 1, leaseId: "", leaseDurationSeconds: 0, renewable: false } as const;
    return path === "kv/a" ? { ...secret, json: '{"data":{"password":"hunter2"}}' } : undefined;
  },
  list: async () => [],
  certificate: () => Promise.reject(AWAY),
};

async function render(source: string, settings: Partial<TemplateSettings> = {}) {
  const parts = { reader, clock: new VirtualTime(), entropy: new SeededRandom(1), env: { D: folder, EMPTY: "" } };
  const rendered = await renderTemplate(compileTemplate({ source, name: "app.tpl", ...settings }), parts);
  const files = rendered.files.map((file) => ({ ...file, bytes: fromUtf8(file.bytes) }));
  return { ...rendered, files, text: fromUtf8(rendered.bytes) };
}

describe("compileTemplate", () => {
  it.each([
    ['\n{{ key "a" }}', 'app.tpl, line 2, column 4: the function "key" needs Consul'],
    ['{{ nomadVar "a" }}', 'the function "nomadVar" needs Nomad'],
    ['{{ plugin "a" }}', 'the function "plugin" is not supported'],
    ['{{ default "a" }}', 'use "sprig_default"'],
  ])("refuses %j", (source, message) => {
    expect(() => compileTemplate({ source, name: "app.tpl" })).toThrow(message);
  });
});

describe("renderTemplate", () => {
  it("takes only a missing optional secret for absent", async () => {
    const optional = (path: string) =>
      render(`{{ with optionalSecret "${path}" }}{{ .Data.password }}{{ else }}none{{ end }}`);
    expect([(await optional("kv/a")).text, (await optional("kv/b")).text]).toEqual(["hunter2", "none"]);
    await expect(optional("away")).rejects.toBe(AWAY);
  });

  it("names a missing secret only if the template spells out its path", async () => {
    await expect(render('{{ secret "kv/b" }}')).rejects.toThrow("no secret exists at kv/b");
    await expect(render('{{ secret (secret "kv/a").Data.password }}')).rejects.toThrow(/at the computed name$/);
    await expect(render('{{ secret "away" }}')).rejects.toBe(AWAY);
  });

  const withKeys = (body: string, settings = {}) => render(`{{ with (secret "kv/a").Data }}${body}{{ end }}`, settings);

  it.each([
    "{{ .user }}",
    "{{ .user.name }}",
    '{{ index . "user" }}',
    '{{ printf "%s" .user }}',
    "{{ .user | toJSON }}",
    "{{ $name := .user }}{{ $name }}",
    "{{ or .other .user }}",
    "{{ sprig_coalesce .user .other }}",
    "{{ range .user }}{{ end }}",
  ])("fails for the missing key in %s", async (body) => {
    await expect(withKeys(body)).rejects.toThrow('the map has no key "user"');
  });

  it.each([
    "{{ if .user }}{{ .user }}{{ else }}none{{ end }}",
    '{{ with index . "user" }}{{ . }}{{ else }}none{{ end }}',
    '{{ or .user "none" }}',
    '{{ or .user.name "none" }}',
    "{{ if .user.name }}{{ .user.name }}{{ else }}none{{ end }}",
    '{{ .user | sprig_default "none" }}',
    '{{ if and (not .user) (ne .user "x") }}none{{ end }}',
    "{{ range .user }}{{ else }}none{{ end }}",
  ])("lets %s test a missing key", async (body) => {
    expect((await withKeys(body)).text).toBe("none");
  });

  it("names no missing key that the template has computed", async () => {
    await expect(withKeys("{{ index . .password }}")).rejects.toThrow(/the map has no such key$/);
  });

  it("prints a missing key, or refuses its test, if it is told to", async () => {
    expect((await withKeys("{{ .user }}", { errorOnMissingKey: false })).text).toBe("<no value>");
    await expect(withKeys("{{ if .user }}{{ end }}", { errorOnMissingKey: true })).rejects.toThrow('no key "user"');
  });

  it("reads the environment", async () => {
    const source = '[{{ env "constructor" }}|{{ envOrDefault "EMPTY" "a" }}|{{ envOrDefault "NONE" "b" }}]';
    expect((await render(source)).text).toBe("[||b]");
    await expect(render('{{ mustEnv "EMPTY" }}')).rejects.toThrow("the environment variable EMPTY is empty");
  });

  it("disables the functions of the denylist", async () => {
    const functionDenylist = ["env", "sprig_*"];
    await expect(render('{{ env "D" }}', { functionDenylist })).rejects.toThrow("env: the function is disabled");
    await expect(render('{{ sprig_env "D" }}', { functionDenylist })).rejects.toThrow("disabled");
    await expect(render('{{ mustEnv "D" }}', { functionDenylist: ["*Env"] })).rejects.toThrow("disabled");
    expect((await render('{{ envOrDefault "NONE" "a" }}', { functionDenylist })).text).toBe("a");
  });

  it("returns the whole content of the files of writeToFile, and appends a text once", async () => {
    const write = (name: string, flags: string, text: string) =>
      `{{ "${text}" | writeToFile "${folder}/${name}" "app" "" "0640" "${flags}" }}`;
    const source = write("new", "newline", "a") + write("new", "append", "b") + write("log", "append,newline", "c");
    const expected = [
      { path: join(folder, "new"), bytes: "a\nb", mode: 0o640, user: "app", group: undefined },
      expect.objectContaining({ bytes: "old\nc\n" }),
    ];
    for (const present of ["old\n", "old\nc\n"]) {
      writeFileSync(join(folder, "log"), present);
      expect((await render(source)).files).toEqual(expected);
    }
    await expect(render('{{ writeToFile "a" "" "" "rw" "b" }}')).rejects.toThrow("the mode must be octal");
  });

  it("does not copy the target of a link to which writeToFile appends", async () => {
    writeFileSync(join(folder, "private"), "text");
    symlinkSync(join(folder, "private"), join(folder, "link"));
    await expect(render(`{{ writeToFile "${folder}/link" "" "" "0644" "append" "a" }}`)).rejects.toThrow("ELOOP");
  });

  it("keeps file and writeToFile in the sandbox", async () => {
    const sandboxPath = join(folder, "box");
    mkdirSync(sandboxPath);
    for (const name of ["box/..in", "box-other"]) writeFileSync(join(folder, name), "text");
    symlinkSync(folder, join(sandboxPath, "up"));
    symlinkSync(join(folder, "absent"), join(sandboxPath, "dangling"));
    const inside = `{{ file "${sandboxPath}/..in" | writeToFile "${sandboxPath}/a/b" "" "" "0600" }}`;
    expect((await render(inside, { sandboxPath })).files).toMatchObject([{ bytes: "text" }]);
    for (const path of ["-other", "/../box-other", "/up/box-other", "/up/new/file", "/dangling"]) {
      for (const action of [`file "${sandboxPath}${path}"`, `writeToFile "${sandboxPath}${path}" "" "" "0600" "a"`]) {
        await expect(render(`{{ ${action} }}`, { sandboxPath })).rejects.toThrow("outside of sandbox_path");
      }
    }
    symlinkSync(join(sandboxPath, "..in"), join(folder, "inward"));
    const replacesLink = `{{ writeToFile "${folder}/inward" "" "" "0600" "a" }}`;
    await expect(render(replacesLink, { sandboxPath })).rejects.toThrow("outside of sandbox_path");
  });

  it("reads only regular files", async () => {
    await expect(render('{{ file (env "D") }}')).rejects.toThrow("not a regular file");
    await expect(render(`{{ file "${folder}/absent" }}`)).rejects.toThrow("absent: ENOENT");
  });
});

describe("InputWatch", () => {
  it("reports each change of a file that a template has read, until it is closed", async () => {
    const path = join(folder, "input");
    const time = new VirtualTime();
    const changed = vi.fn();
    const watch = new InputWatch(time, changed);
    writeFileSync(path, "a");
    watch.follow((await render(`{{ file "${path}" }}`)).inputs);
    time.advance(10_000);
    writeFileSync(path, "ab");
    time.advance(10_000);
    watch.close();
    writeFileSync(path, "abc");
    time.advance(10_000);
    expect(changed).toHaveBeenCalledTimes(1);
  });
});
