import { refusalOf } from "@strongroom/client/api";
import { describe, expect, it } from "vitest";
import type { Context } from "../input/context.ts";
import { listNotFound, notFound } from "./not-found.ts";

const LACKING = { "strongroom-code": "unsupported_path", "strongroom-subcode": "lacking_feature" };

function responseWith(error: string, headers: Record<string, string> = {}) {
  const json = { errors: [error] };
  const text = JSON.stringify(json);
  return { status: 404, text, json, refusal: refusalOf({ status: 404, headers, body: Buffer.from(text) }) };
}

const messageFor = (error: string, headers = {}): string => notFound("sys/x", responseWith(error, headers)).message;

describe("notFound", () => {
  it("adds only the server's advice for a path that Vault alone has", () => {
    const advice = "Strongroom lacks plugins. Engines are built in.";
    expect(messageFor(`unsupported path "sys/x". ${advice}`, LACKING)).toBe(`No value found at sys/x\n\n${advice}`);
    expect(messageFor("unsupported path")).toBe("No value found at sys/x");
  });
});

describe("listNotFound", () => {
  it("prints an empty document for programs, and the server's advice as an error", () => {
    const printed = { out: "", err: "" };
    const terminal = { out: (text: string) => (printed.out += text), error: (text: string) => (printed.err += text) };
    const response = responseWith("unsupported path. Strongroom lacks plugins.", LACKING);
    expect(listNotFound({ terminal } as unknown as Context, "json", "sys/x", response)).toBe(2);
    expect(printed).toEqual({ out: "{}\n", err: "Strongroom lacks plugins.\n" });
  });
});
