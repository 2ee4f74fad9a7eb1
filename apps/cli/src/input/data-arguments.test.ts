import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Harness, startHarness } from "../testing/harness.ts";

let harness: Harness;
let directory: string;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-data-"));
  harness = await startHarness({ "PUT /v1/p": [204] });
});
afterAll(async () => {
  rmSync(directory, { recursive: true });
  await harness.close();
});
beforeEach(() => {
  harness.seen.length = 0;
});

const file = (name: string, content: string | Uint8Array) => {
  const path = join(directory, name);
  writeFileSync(path, content);
  return path;
};
const write = (args: readonly string[], options = {}) => harness.run(["write", "p", ...args], options);
const sent = async (args: readonly string[], options = {}) => {
  const { err } = await write(args, options);
  return harness.seen.at(-1)?.body ?? err;
};

describe("a line break at the end of a value", () => {
  it.each(["Tulip-42\n", "Tulip-42\r\n\r\n", "Tulip-42 "])(
    "is sent with a warning, from a file or a pipe with %j",
    async (input) => {
      for (const source of [`@${file("password", input)}`, "-"]) {
        const { err } = await write([`password=${source}`], { input });
        expect(harness.seen.at(-1)?.body).toBe(JSON.stringify({ password: input }));
        expect(err).toMatch(/^WARNING! The value of password ends with a line break/);
        expect(err).not.toContain("Tulip");
      }
    },
  );

  it("is usual after several words or lines, and after JSON", async () => {
    const args = [
      `a=@${file("pem", "first\nlast\n")}`,
      `b=@${file("number", "1\n")}`,
      "-json=b",
      `c=@${file("key", "ssh-ed25519 AAAA ann\n")}`,
    ];
    expect(await write(args)).toMatchObject({ code: 0, err: "" });
  });
});

it("warns of a value from an empty file", async () => {
  expect((await write([`password=@${file("empty", "")}`])).err).toBe("WARNING! The value of password is empty.\n");
});

describe("a dash for a secret", () => {
  const typed = { inputIsTerminal: true, typed: "Tulip-42", input: "Tulip-42\n" };

  it("prompts at a terminal, hides the input and drops the Enter", async () => {
    const { err } = await write(["password=-"], typed);
    expect(harness.seen.at(-1)?.body).toBe('{"password":"Tulip-42"}');
    expect(err).toBe("Enter the value of password (will be hidden): ");
  });

  it("writes nothing if nothing is typed, and keeps each byte of a pipe", async () => {
    expect(await sent(["password=-"], { ...typed, typed: "" })).toContain("Nothing was entered");
    expect(await sent(["password=-"], { input: "Tulip-42\n" })).toBe('{"password":"Tulip-42\\n"}');
  });

  it.each([
    "login -",
    "login token=-",
    "login -method=userpass username=a password=-",
    "unwrap -",
    "token lookup -",
    "token renew -",
    "token revoke -",
    "token capabilities - p",
    "operator unseal -",
    "operator generate-root -otp=a -decode=-",
  ])("prompts in %s", async (line) => {
    const { err } = await harness.run(line.split(" "), typed);
    expect(err).toContain("(will be hidden): ");
    expect(err).not.toContain("Ctrl-D");
  });
});

describe("data arguments", () => {
  it("combine a repeated key into a list", async () => {
    expect(await sent(["policies=a", "x=1", "policies=b", "policies=c"])).toBe('{"policies":["a","b","c"],"x":"1"}');
    expect(await sent([`@${file("list.json", '{"a":["x"],"b":1}')}`, "a=y", "b=2"])).toBe(
      '{"a":["x","y"],"b":[1,"2"]}',
    );
  });

  it("merge JSON objects from files and standard input, with all digits", async () => {
    const object = file("object.json", '{"big":12345678901234567890,"a":"old"}');
    expect(await sent(["a=1", `@${object}`, "b=2"])).toBe('{"a":"old","big":12345678901234567890,"b":"2"}');
    expect(await sent(["-", "b=2"], { input: '{"a":{"c":1.10}}' })).toBe('{"a":{"c":1.10},"b":"2"}');
    expect((await write(["a=-", "-"], { input: "{}" })).err).toContain("only once");
  });

  it("accept @ in a key, and a backslash before @ and - in a value", async () => {
    expect(await sent(["@a=b", "x=\\-", "y=\\@home", "z=\\n"])).toBe('{"@a":"b","x":"-","y":"@home","z":"\\\\n"}');
  });

  it("read files in the encodings of Windows", async () => {
    expect(await sent([`@${file("bom.json", '\ufeff{"a":"é"}')}`])).toBe('{"a":"é"}');
    expect(await sent([`@${file("utf16.json", Buffer.from('\ufeff{"a":"é"}', "utf16le"))}`])).toBe('{"a":"é"}');
    expect(await sent([`a=@${file("bom.txt", "\ufeffé\n")}`])).toBe('{"a":"é\\n"}');
  });

  it("refuse binary and Latin-1 files by name, before anything is sent", async () => {
    const keystore = file("keystore.p12", new Uint8Array([0x30, 0x82, 0x0a, 0xff]));
    const { code, err } = await write([`ks=@${keystore}`]);
    expect([code, harness.seen.length]).toEqual([1, 0]);
    expect(err).toContain(`the value of ks from ${keystore}: line 1 is not valid UTF-8`);
    expect(err).toContain("base64");
    expect((await write([`@${file("latin1.json", Buffer.from('{"a":"é"}', "latin1"))}`])).err).toContain("latin1.json");
  });

  it("have the same syntax as query parameters", async () => {
    harness.routes = { ...harness.routes, "GET /v1/p": [200, { data: {} }], "DELETE /v1/p": [204] };
    for (const command of ["read", "delete"]) {
      await harness.run([command, "p", "a=1", "b=-", "a=2", "c=\\@x"], { input: "é" });
      expect(harness.seen.at(-1)?.url).toBe("/v1/p?a=1&a=2&b=%C3%A9&c=%40x");
    }
  });

  it("take a value from a hidden prompt with -ask, and send nothing without a terminal or an answer", async () => {
    expect((await write(["-ask=pw"], { typed: "piped" })).err).toContain("needs a terminal");
    expect((await write(["-ask=pw"], { answer: "", typed: "" })).err).toContain("Nothing was entered");
    expect((await write(["-ask=pw", "pw=1"], { answer: "", typed: "x" })).err).toContain("already has a value");
    expect((await write(["-ask=pw", "-non-interactive"], { answer: "", typed: "x" })).code).toBe(1);
    expect(harness.seen).toEqual([]);
    expect(await sent(["-ask=pw", "a=1"], { answer: "", typed: "@ -" })).toBe('{"a":"1","pw":"@ -"}');
  });

  it("are JSON where -json says so, with all digits", async () => {
    expect(await sent(["n=1.10", "-json=n", "-ask=o", "-json=o"], { answer: "", typed: '{"a":[]}' })).toBe(
      '{"n":1.10,"o":{"a":[]}}',
    );
    expect((await write(["n=hunter2", "-json=n"])).err).toBe("The value of n is not valid JSON, or repeats a key.\n");
    expect((await write(['n={"a":1,"a":2}', "-json=n"])).code).toBe(1);
    expect((await write(["n=1", "-json=m"])).err).toContain("needs exactly one value");
  });

  it("name a comment or a code fence around a JSON object as such", async () => {
    for (const above of ["// app\n", "# a=1\n\n", "```json\n", "/* app */ ", "/*\n * app\n */\n", "Settings:\r\n"]) {
      const { code, err } = await write(["-"], { input: `${above}{\n  "url": "x?password=hunter2"\n}\n` });
      expect([code, err]).toEqual([
        1,
        expect.stringMatching(/is not valid JSON\. JSON has no comments or code fences/),
      ]);
      expect(err).not.toContain("hunter2");
    }
    expect(await sent(["-"], { input: "# {\nA='\n{}'\n" })).toBe('{"A":"\\n{}"}');
  });

  it("never quote a value in an error", async () => {
    const bad = file("bad.json", '{\n  "user": "app",\n  "password": hunter2\n}');
    const results = [
      await write([`@${bad}`]),
      await write(["-"], { input: '{"password": hunter2}' }),
      await write(["password=@hunter2"]),
      await write(["hunter2"]),
    ];
    for (const { code, out, err } of results) {
      expect(code).toBe(1);
      expect(out + err).not.toContain("hunter2");
    }
    expect(results[0]?.err).toContain("bad.json is not valid JSON at line 3, column 15");
    expect(results[2]?.err).toContain("write \\@");
  });
});
