import { parseTextMutations } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { FunctionError, TemplateError } from "../errors.ts";
import { render } from "../testing/render.ts";
import { fn } from "../values/function.ts";
import { StringMap, toValue } from "../values/value.ts";
import { renderAsync, renderText } from "./interpreter.ts";
import { parseTemplate } from "./parser.ts";

const DATA = '{"s":"héllo","e":"","n":12345678901234567890,"f":1.50,"z":null,"l":["b","a"],"m":{"y":{"q":1},"x":"v"}}';

describe("a template", () => {
  // Go 1.26 printed the expected texts.
  it.each([
    ["a {{- /* note */ -}} b {{- 1 }} {{ -2 -}} c", "ab1 -2c"],
    [
      "{{ .s }} {{ .n }} {{ .f }} {{ .l }} {{ .m }} {{ .z }} {{ .missing }}",
      "héllo 12345678901234567890 1.50 [b a] map[x:v y:map[q:1]] <no value> <no value>",
    ],
    [
      "{{ 0x1F }} {{ 017 }} {{ 1_000 }} {{ 'a' }} {{ 2.0 }} {{ 1e6 }} {{ \"\\u00e9\\xc3\\xa9\\t\" }} {{ `}}` }}",
      "31 15 1000 97 2 1e+06 éé\t }}",
    ],
    ["{{ $v := 1 }}{{ if true }}{{ $v = 2 }}{{ $v := 3 }}{{ $v }}{{ end }}{{ $v }}", "32"],
    ["{{ if .e }}a{{ else if .z }}b{{ else if .l }}c{{ else }}d{{ end }}", "c"],
    ["{{ with .z }}a{{ else with .m }}{{ .x }}{{ end }}", "v"],
    ["{{ range $key, $value := .m }}{{ $key }}={{ $value }};{{ end }}", "x=v;y=map[q:1];"],
    [
      "{{ range $i := 5 }}{{ if eq $i 1 }}{{ continue }}{{ else if gt $i 3 }}{{ break }}{{ end }}{{ . }}{{ end }}",
      "023",
    ],
    ["{{ range .missing }}a{{ else }}none{{ end }}", "none"],
    ['{{ define "t" }}<{{ . }}>{{ end }}{{ template "t" .l }}{{ block "b" .s }}[{{ $ }}]{{ end }}', "<[b a]>[héllo]"],
    ['{{ or .e .z "x" }} {{ and .s .e (index .l 9) }}|{{ .s | and 1 }} {{ not .l }}', "x |héllo false"],
    [
      '{{ eq .s "a" "héllo" }} {{ eq .z nil }} {{ lt "a" "b" }} {{ ge 2 3 }} {{ eq .f "1.50" }}',
      "true true true false true",
    ],
    [
      '{{ len .s }} {{ index .m "y" "q" }} {{ index .s 1 }} {{ slice .s 1 3 }} {{ slice .l 1 }} {{ (index .m "y").q }}',
      "6 1 195 é [a] 1",
    ],
    ['{{ print 1 2 "a" 3 nil }}|{{ println "a" .l }}', "1 2a3 <nil>|a [b a]\n"],
    [
      '{{ html "<a href=\'x\'>" }} {{ js "a\'<=\\n" }} {{ urlquery "p@ss w/é~" }}',
      "&lt;a href=&#39;x&#39;&gt; a\\'\\u003C\\u003D\\u000A p%40ss+w%2F%C3%A9~",
    ],
    ['{{ printf "%5s|%-5s|%.2s|%q|%x|%v" "é" "a" .s "a\\n\\"" "ab" .l }}', '    é|a    |hé|"a\\n\\""|6162|[b a]'],
    [
      '{{ printf "%05d|%+d|%#x|%o|%b|%c|%U|%*d|%[1]d" -42 1 255 8 5 233 233 3 7 }}',
      "-0042|+1|0xff|10|101|é|U+00E9|  7|-42",
    ],
    [
      '{{ printf "%.2f|%.0f|%8.3e|%g|%v|%x|%t|%T" 0.125 2.5 1234.5 1e-7 1e21 2.5 true .s }}',
      "0.12|2|1.234e+03|1e-07|1e+21|0x1.4p+01|true|string",
    ],
    ['{{ printf "%d|%s|%d" "a" nil }} {{ printf "%%" 1 }}', "%!d(string=a)|%!s(<nil>)|%!d(MISSING) %%!(EXTRA int=1)"],
  ])("prints what Go prints for %s", async (source, expected) => {
    expect(await render(source, DATA)).toBe(expected);
  });

  it("names the type of a null value as Go does", async () => {
    await expect(render("{{ call .z }}", DATA)).rejects.toThrow("type <nil> is not a function");
  });

  it("takes other delimiters", () => {
    const template = parseTemplate("{{ a }} <% .a -%> !", { functions: {}, leftDelimiter: "<%", rightDelimiter: "%>" });
    expect(renderText(template, toValue({ a: 1 }), { context: null })).toBe("{{ a }} 1!");
  });

  it("treats a missing key by its option", async () => {
    expect(await render("{{ .a.b }}", "{}")).toBe("<no value>");
    await expect(render("{{ .a.b }}", "{}", { missingKey: "zero" })).rejects.toThrow(
      "a missing or null value has no .b",
    );
    await expect(render("{{ .a }}", "{}", { missingKey: "error" })).rejects.toThrow('the map has no key "a"');
    const template = parseTemplate('[{{ .a }}{{ index . "a" }}]', { functions: {} });
    expect(renderText(template, new StringMap(), { context: null, missingKey: "zero" })).toBe("[]");
  });

  it("treats the names of JavaScript's prototypes as plain keys", async () => {
    const source = "{{ .__proto__.a }} {{ .constructor }} {{ sprig_merge (sprig_dict) . | toJSON }} {{ sprig_dict.a }}";
    expect(await render(source, '{"__proto__":{"a":1}}')).toBe('1 <no value> {"__proto__":{"a":1}} <no value>');
    await expect(render("{{ toString }}")).rejects.toThrow('there is no function "toString"');
    await expect(render("{{ scratch.constructor }}")).rejects.toThrow("there is no .constructor");
  });

  it("waits for a function, and passes its own errors through", async () => {
    const away = new Error("the server is away");
    const functions = {
      later: fn(["string"], async (_call, text) => text),
      refuses: fn([], () => Promise.reject(new FunctionError("no"))),
      breaks: fn([], () => Promise.reject(away)),
    };
    const run = (source: string) => renderAsync(parseTemplate(source, { functions }), null, { context: null });
    expect(await run('{{ range 2 }}{{ later "a" | later }}{{ end }}')).toBe("aa");
    await expect(run("{{ refuses }}")).rejects.toThrow("line 1, column 4: refuses: no");
    await expect(run("{{ breaks }}")).rejects.toBe(away);
  });
});

describe("an error", () => {
  it.each([
    ["a\n  {{ if false }}{{ nope }}{{ end }}", 'line 2, column 20: there is no function "nope"'],
    ["\n\n{{ range .l }}", 'line 3, column 1: a "range" has no "end"'],
    ["{{ if 1 }}{{ $a := 1 }}{{ end }}{{ $a }}", "column 36: the variable $a is not defined"],
    ["{{ break }}", 'a "break" is outside of a "range"'],
    ["{{ .m.my-key }}", 'index . "my-key"'],
    ['{{ "a }}', "a text in quotes is not closed"],
    ["{{/* a }}", "a comment is not closed"],
    ['{{ define "a" }}1{{ end }}{{ define "a" }}2{{ end }}', 'the template "a" is defined twice'],
    ['{{ template "a" }}', 'the template "a" is not defined'],
    ["{{ eq .s 1 }}", "eq: it cannot compare string with int"],
    ["{{ .s\n| indent }}", 'line 2, column 3: "indent" takes number, string, but got 1 argument'],
  ])("names the place and the cause in %j", async (source, message) => {
    await expect(render(source, DATA)).rejects.toThrow(message);
  });

  it("is the only way in which damaged text fails", () => {
    const outcome = parseTextMutations({
      samples: [
        '{{ define "t" }}{{ . }}{{ end }}{{- range $i, $v := .l }}{{ if and $i (lt 1.5 2e1) }}{{ break }}{{ else }}{{ template "t" $v }}{{ end }}{{ end -}} {{/* c */}}{{ printf "%-5.2q %[1]x\\n" `a` | slice | len }}',
      ],
      parse: (text) => renderText(parseTemplate(text, { functions: {} }), toValue({ l: [1, "a"] }), { context: null }),
      refusal: TemplateError,
    });
    expect(outcome.refused).toBeGreaterThan(0);
  });
});

describe("the budget", () => {
  const limits = { steps: 20_000, bytes: 1_000_000 };
  const doubled = (step: string) => `{{ $a := "a" }}{{ range 60 }}{{ $a = ${step} }}{{ end }}`;
  const pairs = doubled("sprig_list $a $a");
  const cycle = '{{ $a := sprig_dict }}{{ $_ := sprig_set $a "a" $a }}';

  it.each([
    ["{{ range 9000000000 }}{{ end }}", "more than 20000 steps"],
    ["{{ sprig_until 9000000000 }}", "more than 20000 steps"],
    [doubled("print $a $a"), "more than 1000000 bytes"],
    ['{{ sprig_repeat 9000000000 "a" }}', "more than 1000000 bytes"],
    ['{{ indent 9000000000 "a" }}', "more than 1000000 bytes"],
    ['{{ printf "%999999d%999999d" 1 1 }}', "more than 1000000 bytes"],
    ['{{ $a := sprig_repeat 9000 "a" }}{{ replaceAll "a" $a $a }}', "more than 1000000 bytes"],
    ...["print", "toJSON", "toYAML", "toTOML", "sprig_deepCopy", "sprig_deepEqual $a"].flatMap((name) => [
      [`${pairs}{{ ${name} $a }}`, "more than"],
      [`${cycle}{{ ${name} $a }}`, "nested more than 200 levels"],
    ]),
    ['{{ define "t" }}{{ template "t" }}{{ end }}{{ template "t" }}', "nested more than 300 levels"],
    ['{{ define "t" }}{{ print (executeTemplate "t") }}{{ end }}{{ template "t" }}', "nested more than 300 levels"],
  ])("stops %s", async (source, message) => {
    await expect(render(source, "null", { limits })).rejects.toThrow(message);
  });

  it("refuses deep nesting before the stack ends, and runs what it accepts", async () => {
    const nested = (depth: number) => `{{ ${"print (".repeat(depth)}1${")".repeat(depth)} }}`;
    expect(await render(nested(300))).toBe("1");
    await expect(render(nested(100_000))).rejects.toThrow("nested more than 300 levels");
    await expect(render("{{ if 1 }}".repeat(100_000))).rejects.toThrow("nested more than 300 levels");
  });
});
