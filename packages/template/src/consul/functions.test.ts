import { SeededRandom } from "@strongroom/runtime/testing";
import bcrypt from "bcryptjs";
import { describe, expect, it } from "vitest";
import { TemplateError } from "../errors.ts";
import { render } from "../testing/render.ts";
import { bytesOf } from "../values/text.ts";
import { CONSUL_FUNCTIONS } from "./index.ts";

const DATA = '{"s":"héllo","e":"","n":12345678901234567890,"f":1.50,"z":null,"l":["b","a"],"m":{"y":{"q":1},"x":"v"}}';

describe("the functions", () => {
  // OpenBao's template library printed the expected texts.
  it.each([
    [
      '{{ .m | toJSON }} {{ .n | toJSON }} {{ "<é&>" | toJSON }} {{ "<é&>" | toUnescapedJSON }}',
      '{"x":"v","y":{"q":1}} 12345678901234567890 "\\u003cé\\u0026\\u003e" "<é&>"',
    ],
    ["{{ .m | toJSONPretty }}", '{\n  "x": "v",\n  "y": {\n    "q": 1\n  }\n}'],
    [
      '{{ `{"a":1e6,"b":[1.50]}` | parseJSON }} {{ "k: [1, no, 2.5, ., e5, 12:30, 2020-01-02]" | parseYAML }}',
      "map[a:1e+06 b:[1.5]] map[k:[1 false 2.5 . e5 12:30 2020-01-02]]",
    ],
    [
      '{{ sprig_dict "a10" "yes" "a2" "1e3" "b" "x: y" "c" "l1\\nl2\\n" "d" .l "e" "😀" "f" sprig_list | toYAML }}',
      'a2: "1e3"\na10: "yes"\nb: \'x: y\'\nc: |\n  l1\n  l2\nd:\n- b\n- a\ne: "\\U0001F600"\nf: []',
    ],
    [
      '{{ sprig_dict "k" (sprig_repeat 18 "word " | trimSpace) | toYAML }}',
      "k: word word word word word word word word word word word word word word word word\n  word word",
    ],
    [
      '{{ sprig_dict "t" .m "a b" .f "rows" (sprig_list (sprig_dict "i" 1)) | toTOML }}',
      '"a b" = 1.5\n\n[[rows]]\n  i = 1\n\n[t]\n  x = "v"\n  [t.y]\n    q = 1',
    ],
    [
      '{{ "ü?>~" | base64Encode }} {{ "ü?>~" | base64URLEncode | base64URLDecode }} {{ "ab" | sprig_b32enc }} {{ "MFRA====" | sprig_b32dec }}',
      "w7w/Pn4= ü?>~ MFRA==== ab",
    ],
    ['{{ md5sum "a" }} {{ hmacSHA256Hex "a" "k" | sprig_trunc 8 }}', "0cc175b9c0f1b6a831c399e269772661 78da9151"],
    [
      '{{ " a,b " | split "," | join "+" }} {{ splitToMap "," "=" "a=1,b=2=3" }} {{ "a\\n\\nb" | indent 2 }}',
      "a+b map[a:1 b:2=3]   a\n\n  b",
    ],
    [
      '{{ "straße o\'neil_x y-z" | toTitle }} {{ "straße" | toUpper }} {{ "--a--" | trim "-" }}',
      "Straße O'neil_x Y-Z STRAßE a",
    ],
    [
      '{{ regexReplaceAll "(?P<w>\\\\w)(\\\\d)?" "<$w$2>" "a1 b" }} {{ regexReplaceAll "a*" "-" "baac" }} {{ regexMatch "(?i)^A" "ab" }}',
      "<a1> <b> -b-c- true",
    ],
    [
      '{{ sprig_regexSplit ",+" "a,,b," -1 }} {{ sprig_regexFindAll "\\\\d" "1 2 3" 2 }} {{ sprig_regexQuoteMeta "a.b" }}',
      "[a b ] [1 2] a\\.b",
    ],
    [
      '{{ 7 | subtract 2 }} {{ 7 | divide 2 }} {{ 7 | divide 2.0 }} {{ 7 | modulo 4 }} {{ maximum 1 2.5 }} {{ parseInt "12" | multiply 2 }}',
      "5 3 3.5 3 2.5 24",
    ],
    [
      '{{ sprig_addf 0.1 0.2 }} {{ sprig_max 1 "7" }} {{ sprig_round 2.345 1 }} {{ sprig_seq 3 1 }} {{ sprig_until 2 }} {{ range loop 2 4 }}{{ . }}{{ end }}',
      "0.3 7 2.3 3 2 1 [0 1] 23",
    ],
    [
      '{{ explodeMap (sprig_dict "a/b" 1 "a/c" 2) }} {{ mergeMap (sprig_dict "x" "" "y" 1) .m }} {{ .l | contains "a" }}',
      "map[a:map[b:1 c:2]] map[x:v y:1] true",
    ],
    [
      '{{ scratch.Set "a" 1 }}{{ scratch.SetX "a" 2 }}{{ scratch.MapSet "m" "k" 3 }}{{ scratch.Get "a" }} {{ scratch.MapValues "m" }}',
      "1 [3]",
    ],
    ['{{ define "t" }}<{{ . }}>{{ end }}{{ executeTemplate "t" .l | toUpper }}', "<[B A]>"],
    [
      '{{ .e | sprig_default "d" }} {{ sprig_coalesce .z .s }} {{ sprig_ternary 1 2 false }} {{ sprig_dig "y" "no" "d" .m }} {{ sprig_kindOf .l }}',
      "d héllo 2 d slice",
    ],
    [
      '{{ sprig_list 1 2 1 | sprig_uniq | sprig_reverse }} {{ sprig_omit .m "y" }} {{ sprig_chunk 1 .l }} {{ .l | sprig_sortAlpha }}',
      "[2 1] map[x:v] [[b] [a]] [a b]",
    ],
    [
      '{{ sprig_quote .s 1 }} {{ sprig_snakecase "HTTPServer name" }} {{ sprig_camelcase "db_host" }} {{ sprig_wrap 5 "aa bb cc" | sprig_nindent 1 }}',
      '"héllo" "1" http_server_name DbHost \n aa bb\n cc',
    ],
    [
      '{{ sprig_urlParse "https://u:p@h:443/a%20b?q#f" }} {{ sprig_base "a/b.txt" }} {{ sprig_dir "a/b/../c/d" }}',
      "map[fragment:f host:h:443 hostname:h opaque: path:/a b query:q scheme:https userinfo:u:p] b.txt a/c",
    ],
    [
      '{{ sprig_dateInZone "2006-01-02 15:04 Z07:00" 1900000000 "Asia/Kolkata" }} {{ sprig_toDate "2006-01-02T15:04:05Z07:00" "2030-01-02T03:04:05.5+01:00" | sprig_dateModify "-1h" | sprig_unixEpoch }}',
      "2030-03-17 23:16 +05:30 1893546245",
    ],
  ])("give Go's result for %s", async (source, expected) => {
    expect(await render(source, DATA)).toBe(expected);
  });

  it("take the time and random values from the context", async () => {
    const source =
      '{{ timestamp }} {{ timestamp "unix" }} {{ sprig_now.UTC }} {{ (sprig_now.UTC.AddDate 0 11 0).Year }}';
    expect(await render(source)).toBe("2030-02-03T16:05:06Z 1896365106 2030-02-03 16:05:06.07 +0000 UTC 2031");
    expect(await render("{{ sprig_randNumeric 300 }} {{ sprig_uuidv4 }}")).toMatch(/^\d{300} [\da-f-]{36}$/);
    const [user, hash = ""] = (await render('{{ sprig_htpasswd "ada" "pw" }}')).split(":");
    expect([user, bcrypt.compareSync("pw", hash)]).toEqual(["ada", true]);
  });

  it("keep any bytes through decoding, cutting and joining", async () => {
    const random = new SeededRandom(2);
    for (let length = 4; length < 200; length++) {
      const bytes = Buffer.concat([random.bytes(length), Buffer.from("é😀\ufeff")]);
      const source = `{{ $b := base64Decode . }}{{ print (slice $b 0 ${length + 3}) (slice $b ${length + 3}) }}`;
      expect(bytesOf(await render(source, JSON.stringify(bytes.toString("base64"))))).toEqual(bytes);
    }
  });

  it("write YAML and JSON that read back as the same string", async () => {
    const random = new SeededRandom(3);
    const pieces = [" ", "\n", "a", "1", ": ", "#", "'", '"', "\\", "-", ".", "no", "é", "\t", "some long words "];
    for (let i = 0; i < 300; i++) {
      const text = Array.from(random.bytes(i % 30), (byte) => pieces[byte % pieces.length]).join("");
      const source =
        '{{ $m := sprig_dict "a" . "z" 1 }}{{ ($m | toYAML | parseYAML).a }}{{ ($m | toJSON | parseJSON).a }}';
      expect(await render(source, JSON.stringify(text))).toBe(text + text);
    }
  });

  it("fail only with a TemplateError, which contains no value", async () => {
    const data = JSON.stringify({ s: "%zz hunter2: [(", l: ["hunter2"], m: { hunter2: 1, "hunter2/a": null } });
    const operands = [".s", ".l", ".m", ".z", "-1", "9000000000", "1e308", '""'];
    const random = new SeededRandom(4);
    let failures = 0;
    for (const [name, { params, rest }] of Object.entries(CONSUL_FUNCTIONS)) {
      if (/bcrypt|htpasswd/.test(name)) continue;
      for (let i = 0; i < 12; i++) {
        const args = [...params, ...(rest === undefined ? [] : [rest])].map((kind) => {
          const any = operands[(random.bytes(1)[0] ?? 0) % operands.length];
          return kind === "string" && i % 4 > 0 ? ".s" : kind === "int" ? operands[4 + (i % 2)] : any;
        });
        const source = `{{ ${name} ${args.join(" ")} }}`;
        await render(source, data, { limits: { steps: 5000, bytes: 100_000 } }).catch((error: unknown) => {
          failures++;
          expect(error, source).toBeInstanceOf(TemplateError);
          expect(String(error), source).not.toContain("hunter2");
        });
      }
    }
    expect(failures).toBeGreaterThan(100);
  });
});

describe("a regular expression", () => {
  it("does not backtrack", async () => {
    expect(await render('{{ regexMatch "^(a+)+$" (print (sprig_repeat 5000 "a") "!") }}')).toBe("false");
  });

  it("is stopped if its searches together take too long", { timeout: 30_000 }, async () => {
    const source = '{{ regexReplaceAll "[ab]*[cd]|a" "" (sprig_repeat 1000000 "a") }}';
    await expect(render(source)).rejects.toThrow("a regular expression takes more than 2 seconds");
  });

  it("is charged for its time", async () => {
    const source = '{{ regexReplaceAll "[ab]*[cd]|a" "" (sprig_repeat 1000 "a") }}';
    await expect(render(source, "null", { limits: { steps: 1100, bytes: 1e6 } })).rejects.toThrow(
      "more than 1100 steps",
    );
  });
});
