import { SeededRandom } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { DRIVERS } from "../database/drivers/index.ts";
import { makeUsername } from "./username-template.ts";

const input = (overrides = {}) => ({
  displayName: "userpass-ada",
  roleName: "readonly",
  nowMs: Date.UTC(2030, 1, 3, 16, 5, 6, 70),
  entropy: new SeededRandom(1),
  ...overrides,
});

describe("makeUsername", () => {
  // OpenBao makes the same names.
  it.each([
    ["plain", "plain"],
    ["{{ .DisplayName }}_{{.RoleName}}", "userpass-ada_readonly"],
    ["{{ .DisplayName | truncate 4 | uppercase }}", "USER"],
    ['{{ printf "%s/%v/%d%%" (.RoleName | truncate 4) (unix_time) 7 }}', "read/1896365106/7%"],
    ['{{ printf "%-6s|%.3s|%04d" "ab" "abcdef" 42 }}', "ab    |abc|0042"],
    ['{{ replace "-" "_" .DisplayName }}', "userpass_ada"],
    ["{{ unix_time_millis }}", "1896365106070"],
    ['{{ timestamp "2006-01-02T15:04:05Z07:00" }}', "2030-02-03T16:05:06Z"],
    ['{{ timestamp "Mon Jan _2 3:04PM 06 .000 MST" }}', "Sun Feb  3 4:05PM 30 .070 UTC"],
    ['{{ "a" | sha256 | truncate 8 }}', "ca978112"],
    ['{{ utf16le "a" }} {{ utf16le "é€" | base64 }}', "a\0 6QCsIA=="],
    ["{{ base64 `a}}b` }}", "YX19Yg=="],
    ['{{ truncate_sha256 12 "0123456789abcdef" }}', "0123d48c9adc"],
    ["{{ $role := .RoleName }}{{ range 2 }}{{ slice $role 0 2 }}{{ . }}{{ end }}", "re0re1"],
    ["a {{- /* comment */ -}} b", "ab"],
    ['{{ if (eq .RoleName "readonly") }}r{{ if "" }}x{{ end }}{{ else }}w{{ end }}!', "r!"],
    ['{{ if ne .RoleName "readonly" }}w{{ else if .DisplayName }}d{{ else }}e{{ end }}', "d"],
  ])("%s", (template, expected) => {
    expect(makeUsername(template, input())).toBe(expected);
  });

  it("makes random parts of letters and digits, and uuids", () => {
    expect(makeUsername("{{ random 40 }}", input())).toMatch(/^[A-Za-z0-9]{40}$/);
    expect(makeUsername("{{ uuid }}", input())).toMatch(
      /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/,
    );
  });

  it("cuts names by bytes, between characters", () => {
    expect(makeUsername("{{ .DisplayName | truncate 4 }}", input({ displayName: "zoë€" }))).toBe("zoë");
  });

  it.each([
    ["{{ range .DisplayName }}x{{ end }}", "cannot range over a value of type string"],
    ["{{ if .DisplayName }}x", 'an "if" has no "end"'],
    ["x{{ end }}", 'an "end" has no "if"'],
    ["{{ if 1 }}x{{ else }}y{{ else }}z{{ end }}", 'an "else" has no "if"'],
    ["{{ .Token }}", "there is no .Token"],
    ["{{ truncate .RoleName 8 }}", '"truncate" takes number, string'],
    ["{{ random 0 }}", "a length must be from 1 to 1024"],
    ["{{ constructor }}", 'there is no function "constructor"'],
    ["{{ .RoleName", "an action is not closed"],
    ["{{ (.RoleName }}", "a parenthesis is not closed"],
    ["{{ .RoleName ) }}", "a parenthesis is closed that was not opened"],
    ["{{ }}", "a value is missing"],
    ['{{ printf "%s" }}', 'the verbs of "printf" do not fit'],
    ['{{ "" }}', "the name is empty"],
  ])("refuses %s", (template, message) => {
    expect(() => makeUsername(template, input())).toThrow(message);
  });

  it("runs the default of every driver", () => {
    for (const { usernameTemplate } of DRIVERS) {
      expect(makeUsername(usernameTemplate, input())).toMatch(/userpass|read/i);
    }
  });
});
