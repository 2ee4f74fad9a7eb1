import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { found, SEED } from "../testing/scanning.ts";
import { MaskedValues } from "./masked-values.ts";
import { Masker } from "./masker.ts";

function valuesOf(...texts: readonly string[]): MaskedValues {
  const values = new MaskedValues();
  values.add(new Map(texts.map((text, i) => [`V${i}`, text])));
  return values;
}

/** `cuts` are the lengths of the first chunks. */
function masked(values: MaskedValues, input: string | Buffer, cuts: readonly number[] = []): Buffer {
  const masker = new Masker(values);
  const bytes = Buffer.from(input);
  let at = 0;
  const chunks = [...cuts, bytes.length].map((length) => {
    at += length;
    return masker.push(bytes.subarray(at - length, at));
  });
  return Buffer.concat([...chunks, masker.end()]);
}

const noise = (seed: number, bytes: number): string =>
  createHash("shake256", { outputLength: bytes }).update(String(seed)).digest("base64url");
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const cutsUpTo = (max: number) => fc.array(fc.nat(max), { maxLength: 60, size: "max" });
const RUNS = { seed: 1, numRuns: 150 };

type Layer = (text: string, choice: (count: number) => number) => string;

const hex = (code: number, digits: number): string => code.toString(16).padStart(digits, "0");
const eachByte = (text: string, spell: (code: string) => string): string =>
  Buffer.from(text).toString("hex").replace(/../g, spell);
/** Chooses a spelling for each character. Half of them or most stay as they are, but never the marker. */
const escaping =
  (marker: string, ...spellings: readonly ((character: string) => string)[]): Layer =>
  (text, choice) => {
    const rarity = choice(2) === 0 ? 2 : 24;
    return text.replace(/./gsu, (character) => {
      const spell = character !== marker && choice(rarity) > 0 ? undefined : spellings[choice(spellings.length)];
      return spell?.(character) ?? character;
    });
  };
const LAYERS: readonly Layer[] = [
  escaping(
    "%",
    (character) => eachByte(character, (code) => `%${code}`),
    (character) => eachByte(character, (code) => `%${code.toUpperCase()}`),
  ),
  escaping(
    "\\",
    (character) => character.replace(/./gs, (unit) => `\\u${hex(unit.charCodeAt(0), 4)}`),
    (character) => eachByte(character, (code) => `\\x${code}`),
    (character) => (/[ -/:-@\\]/.test(character) ? `\\${character}` : `\\U${hex(character.codePointAt(0) ?? 0, 8)}`),
  ),
  escaping(
    "&",
    (character) => ({ "&": "&amp;", "<": "&lt;", '"': "&quot;" })[character] ?? `&#${character.codePointAt(0)};`,
    (character) => `&#x${hex(character.codePointAt(0) ?? 0, 1)};`,
  ),
  (text, choice) => base64(`${"some words before it: ".repeat(2 + choice(30)).slice(choice(3))}${text} and after`),
  (text, choice) => base64(`${"a line of an environment\n".repeat(2 + choice(20))}${text}\n`).replace(/.{76}/g, "$&\n"),
  (text) => gzipSync(`a file with ${text}\n`, { level: 1 }).toString("base64"),
  (text) => Buffer.from(`a command for PowerShell with ${text}`, "utf16le").toString("base64"),
];

function encoded(value: string, layers: readonly Layer[], seed: number): string {
  const choices = Buffer.from(noise(seed, 4096), "base64url");
  let next = 0;
  const choice = (count: number): number => (choices[next++ % choices.length] as number) % count;
  return layers.reduce((text, layer) => layer(text, choice), value);
}

describe("Masker", () => {
  it("hides what the scan would find, in any spelling of each character and in nested encodings", async () => {
    const unit = fc.constantFrom(...Array.from("anuxZ019 $@:/\\\"'&<%+;#é😀"));
    const secrets = fc.string({ unit, minLength: 6, maxLength: 30 }).map((text) => `Q7${text}z_w`);
    const layers = fc.array(fc.constantFrom(...LAYERS), { minLength: 1, maxLength: 3 });
    const chunkBytes = fc.constantFrom(7, 61, 300, 65_536);
    const property = fc.asyncProperty(secrets, layers, fc.nat(), chunkBytes, async (password, chosen, seed, size) => {
      const input = `[${encoded(password, chosen, seed)}]\nnext line\n`;
      fc.pre((await found(input, { password })).some((each) => each.endsWith(" password")));
      const cuts = Array.from({ length: Math.min(200, Math.floor(input.length / size)) }, () => size);
      const output = masked(valuesOf(password), input, cuts).toString();
      expect(output).toMatch(/^\[.*\*\*\*.*\]\nnext line\n$/s);
      expect((await found(output, { password })).filter((each) => each.endsWith(" password"))).toEqual([]);
      if (chosen.every((layer) => LAYERS.indexOf(layer) < 3)) expect(output).toBe("[***]\nnext line\n");
    });
    await fc.assert(property, { seed: SEED, numRuns: 150 });
  }, 120_000);

  it("hides a value in the code page 850 of cmd.exe, and the scan finds it", async () => {
    const password = "Grüße-Øre-§42";
    const printed = Buffer.from("[Gr\x81\xe1e-\x9dre-\xf542]\r\n", "latin1");
    expect(masked(valuesOf(password), printed, [4]).toString()).toBe("[***]\r\n");
    expect(await found(printed, { password })).toEqual(["f:1 password"]);
  });

  it("hides an escaped value between any texts, and the scan finds it once", async () => {
    const textOf = (units: readonly string[], maxLength: number) =>
      fc.string({ unit: fc.constantFrom(...units), maxLength });
    const rests = ["n", "t", "4", "41", "101", "x41", "u00e9", "lt;", "#65;", ";", '"', "é", "😀"];
    const starts = ["\\", "\\", "%", "&", "%4", "\\x", "\\u00", "\\ud83d", "\\1", "&#", "&am", "&lt"];
    const around = fc.oneof({ arbitrary: textOf([...starts, ...starts, ...rests], 3), weight: 5 }, fc.string());
    const edge = textOf([...rests, ...rests, ...starts], 3);
    const secrets = fc.tuple(edge, edge, edge).map(([head, middle, tail]) => `${head}Q7@<"${middle}zKw${tail}`);
    const layers = fc.array(fc.constantFrom(...LAYERS.slice(0, 3)), { minLength: 1, maxLength: 2 });
    const cases = fc.record({
      password: secrets,
      before: around,
      after: around,
      layers,
      seed: fc.nat(),
      cuts: cutsUpTo(9),
    });
    const property = fc.asyncProperty(cases, async ({ password, before, after, cuts, ...spelling }) => {
      const input = `[${before}${encoded(password, spelling.layers, spelling.seed)}${after}]\n`;
      expect(
        (await found(input, { password })).filter((each) => each.endsWith(" password")),
        input,
      ).toEqual(["f:1 password"]);
      const output = masked(valuesOf(password), input, cuts).toString();
      // The backslash of the value's first escape may pair with one before it.
      const [head, tail] = [
        output.slice(0, output.indexOf("***")).replace(/\\+$/, ""),
        output.slice(output.lastIndexOf("***") + 3),
      ];
      const isHidden = `[${before}`.startsWith(head) && `${after}]\n`.endsWith(tail) && !/\*{3}[^*]+\*{3}/.test(output);
      expect(isHidden, input + output).toBe(true);
    });
    await fc.assert(property, { seed: SEED, numRuns: 200 });
  }, 120_000);

  it.each([
    ["CORP\\", 'new"Gate47', String.raw`new\"Gate47`],
    ["CORP\\", "é\\tGate47", String.raw`\u00e9\\tGate47`],
    ["100%", "4f@Gate-47", "4f%40Gate-47"],
    ["a&", "lt;<Gate47", "lt;&lt;Gate47"],
  ])("masks and finds an escaped value after %s, and no similar one", async (before, password, written) => {
    expect(masked(valuesOf(password), before + written).toString()).toBe(`${before}***`);
    expect(await found(before + written, { password, other: `b${password.slice(1)}` })).toEqual(["f:1 password"]);
  });

  it("masks a value whose last percent sign forms an escape with the text after it", () => {
    expect(masked(valuesOf("tulip@47%"), "tulip%4047%ab").toString()).toBe("***%ab");
  });

  it.each(["tulip$Gate@47x", "a b+c%41@d'e(f)"])("masks %s as the encoders of URLs write it", (password) => {
    const url = Object.assign(new URL("postgres://app@db"), { password }).href;
    const forms = [encodeURI(password), encodeURIComponent(url), new URLSearchParams({ password }).toString()];
    expect(masked(valuesOf(password), [url, ...forms].join(" ")).toString()).toBe(
      "postgres://app:***@db *** postgres%3A%2F%2Fapp%3A***%40db password=***",
    );
  });

  it("passes the start of an escape and a line of base64 at a pause, and still masks what follows", () => {
    const masker = new Masker(valuesOf("@tulip-47"));
    const shown = (text: string): string[] => [masker.push(Buffer.from(text)), masker.release()].map(String);
    expect([shown("done: 50%"), shown("40tulip-47 ")]).toEqual([
      ["done: 50", "%"],
      ["*** ", ""],
    ]);
    expect(shown(`${"0123abcd".repeat(5)}\n`).join("")).toBe(`${"0123abcd".repeat(5)}\n`);
  });

  it("masks exactly the bytes of values that overlap and contain each other, wherever the chunks end", () => {
    const word = (minLength: number, maxLength: number) =>
      fc.string({ unit: fc.constantFrom("a", "b"), minLength, maxLength, size: "max" });
    const secrets = fc.array(word(4, 10), { minLength: 1, maxLength: 4 });
    const property = fc.property(secrets, word(0, 100), cutsUpTo(6), (texts, input, cuts) => {
      const isSecret = (at: number): boolean =>
        texts.some((text) => input.slice(Math.max(0, at - text.length + 1), at + text.length).includes(text));
      const expected = input
        .replace(/./g, (letter, at: number) => (isSecret(at) ? "*" : letter))
        .replace(/\*+/g, "***");
      expect(masked(valuesOf(...texts), input, cuts).toString()).toBe(expected);
    });
    fc.assert(property, { ...RUNS, numRuns: 400 });
  });

  it("masks a value in each encoding, wherever the chunks end", () => {
    const encoders: ((text: string) => string)[] = [
      (text) => text,
      (text) => JSON.stringify(text).slice(1, -1),
      encodeURIComponent,
      base64,
      (text) => base64(`${text}\n`).replace(/.{76}(?=.)/g, "$&\n"),
      (text) => Buffer.from(text).toString("hex"),
      (text) => text.replaceAll("'", "'\\''"),
      (text) => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;"),
    ];
    const inner = fc.string({ unit: fc.constantFrom(..."aZ09 \n\"'\\/&<%+ä€".split("")), maxLength: 200, size: "max" });
    const property = fc.property(inner, cutsUpTo(40), (middle, cuts) => {
      const secret = `s3${middle}cr`;
      const input = encoders.map((encode) => `[${encode(secret)}]`).join("");
      expect(masked(valuesOf(secret), input, cuts).toString()).toBe("[***]".repeat(encoders.length));
    });
    fc.assert(property, { ...RUNS, numRuns: 60 });
  });

  it.each(["a:", "ab:", "abc:"])("masks a value inside base64 after %j, but for the characters at its ends", (user) => {
    const secret = noise(1, 30);
    expect(masked(valuesOf(secret), base64(user + secret)).toString()).toMatch(/^\w{3,6}\*\*\*[\w=]{0,3}$/);
  });

  it("masks each line of a value, the password of a URL and the texts in JSON", () => {
    const values = valuesOf(
      "first line\nsecond line\n",
      "db://app:p%40ss-w0rd@host/x",
      '{"id":7,"key":"inner-secret"}',
    );
    const input = "10:00 first line\r\n10:01 second line\r\np@ss-w0rd p%40ss-w0rd inner-secret 7";
    expect(masked(values, input).toString()).toBe("10:00 ***\r\n10:01 ***\r\n*** *** *** 7");
  });

  it.each([
    ["a header", (secret: string) => `Bearer ${secret}`],
    ["an environment file", (secret: string) => `PORT=8080\nexport MAIL="${secret}"\n`],
    ["a connection string", (secret: string) => `Server=db;Password=${secret};`],
    ["a URL in JSON", (secret: string) => JSON.stringify({ url: `https://api/v1?token=${secret}` })],
    ["base64", (secret: string) => base64(`ci:${secret}`)],
  ])("masks the secret part of %s", (_name, around) => {
    expect(masked(valuesOf(around(noise(3, 15))), `8080 ${noise(3, 15)}.`).toString()).toBe("8080 ***.");
  });

  it("masks a short password in a value, and one as its URL escapes it", () => {
    const values = valuesOf("redis://:s3cr3t@cache", "db://app:a%2fb%2Bc@host", '{"password":"1234","tier":"gold"}');
    expect(masked(values, "s3cr3t a%2fb%2Bc a/b+c 1234 gold").toString()).toBe("*** *** *** *** gold");
  });

  it("masks a value as bash and Python quote it with backslashes", () => {
    const secret = `r7${String.fromCharCode(...Array.from({ length: 95 }, (_, i) => 32 + i))}z`;
    const script = 'printf "%q " "$1"; V=$1; declare -p V';
    const output = execFileSync("bash", ["-c", script, "bash", secret], { encoding: "utf8" });
    expect(masked(valuesOf(secret), output).toString()).toBe('*** declare -- V="***"\n');
    expect(masked(valuesOf(`a'b"c\\d`), String.raw`'a\'b"c\\d'`).toString()).toBe("'***'");
    expect(masked(valuesOf("l'été\t1"), String.raw`b"l'\xc3\xa9t\xc3\xa9\t1"`).toString()).toBe('b"***"');
  });

  it("passes other bytes unchanged, and values that are too short", () => {
    const values = valuesOf(noise(1, 20), "", "1", "eu", " on ");
    const property = fc.property(fc.uint8Array({ maxLength: 300, size: "max" }), cutsUpTo(20), (bytes, cuts) => {
      const input = Buffer.concat([bytes, Buffer.from(`1 eu ${noise(1, 20).slice(0, 9)}`)]);
      expect(masked(values, input, cuts).equals(input)).toBe(true);
    });
    fc.assert(property, RUNS);
  });

  it("passes a prompt at once, or at a pause if its end may begin a value", () => {
    const masker = new Masker(valuesOf("yesterday-42"));
    const push = (text: string): string => masker.push(Buffer.from(text)).toString();
    expect(push("Password: ")).toBe("Password: ");
    expect([push("Type yes"), masker.release().toString()]).toEqual(["Type ", "yes"]);
    expect([push("terd"), masker.release().toString(), push("ay-42")]).toEqual(["", "", "***"]);
  });

  it("shows at most three bytes of a value that is written with a pause after each byte", () => {
    const secret = noise(2, 300);
    const masker = new Masker(valuesOf(secret));
    const output = secret.split("").flatMap((letter) => [masker.push(Buffer.from(letter)), masker.release()]);
    expect(Buffer.concat([...output, masker.end()]).toString()).toBe(`${secret.slice(0, 3)}***`);
  });

  it("keeps masking the first value of a name and its latest hundred", () => {
    const values = new MaskedValues();
    for (let version = 0; version < 102; version++) values.add(new Map([["A", `value-${version}.`]]));
    expect(masked(values, "value-0. value-1. value-2. value-101.").toString()).toBe("*** value-1. *** ***");
  });
});

describe("a part of a value that is not named as a password", () => {
  it("is masked from eight bytes on", () => {
    const values = valuesOf('{"first":"k7Qz2mXw","second":"p4Rv9sT"}');
    expect(masked(values, "is k7Qz2mXw\n").toString()).not.toContain("k7Qz2mXw");
    expect(masked(values, "is p4Rv9sT\n").toString()).toBe("is p4Rv9sT\n");
  });
});
