import { describe, expect, it } from "vitest";
import { notFound } from "./not-found.ts";

const messageFor = (error: string): string =>
  notFound("sys/x", { status: 404, text: "", json: { errors: [error] } }).message;

describe("notFound", () => {
  it("adds only the server's advice for a path that Vault alone has", () => {
    const advice = "Strongroom lacks plugins. Engines are built in.";
    expect(messageFor(`unsupported path "sys/x". ${advice}`)).toBe(`No value found at sys/x\n\n${advice}`);
    expect(messageFor("unsupported path")).toBe("No value found at sys/x");
  });
});
