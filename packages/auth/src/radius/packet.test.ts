import { createHash } from "node:crypto";
import { SeededRandom } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { decodeReply, encodeRequest } from "./packet.ts";

describe("a RADIUS reply", () => {
  const settings = { secret: "secret", nas_port: 1, nas_identifier: "", require_message_authenticator: false };
  const request = encodeRequest(settings, { username: "ada", password: "correct horse" }, new SeededRandom(1));
  const decode = (datagram: Buffer, required = false) =>
    decodeReply({ ...settings, require_message_authenticator: required }, { request, datagram });

  function reply(code: number, attributes: readonly number[]): Buffer {
    const packet = Buffer.of(code, ...request.subarray(1, 20), ...attributes);
    packet.writeUInt16BE(packet.length, 2);
    createHash("md5").update(packet).update(settings.secret).digest().copy(packet, 4);
    return packet;
  }

  it("is ignored if any byte is changed or missing", () => {
    const accept = reply(2, [11, 3, 0x61]);
    expect(decode(accept)).toEqual({ accepted: true, filterIds: ["a"] });
    for (const [at, byte] of accept.entries()) {
      expect(decode(Buffer.from(accept.with(at, byte ^ 1)))).toBeUndefined();
      expect(decode(accept.subarray(0, at))).toBeUndefined();
    }
  });

  it("is ignored with a Proxy-State, or without a valid Message-Authenticator", () => {
    for (const attributes of [
      [33, 3, 0],
      [80, 18, ...Buffer.alloc(16)],
      [80, 3, 0],
      [11, 0],
    ]) {
      expect(decode(reply(2, attributes))).toBeUndefined();
    }
    expect(decode(reply(2, []), true)).toBeUndefined();
  });

  it("counts as a refusal if it is a challenge", () => {
    expect(decode(reply(11, []))).toMatchObject({ accepted: false });
  });
});
