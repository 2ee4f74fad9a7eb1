import { constants, createPublicKey, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { present, utf8 } from "@strongroom/runtime";
import fc from "fast-check";
import { compactVerify, exportJWK, SignJWT, UnsecuredJWT } from "jose";
import { describe, expect, it } from "vitest";
import { certificateNamed } from "../testing/certificates.ts";
import { arePublicKeys, parsePublicKeys } from "./public-keys.ts";
import { JWT_ALGORITHMS, verifiedClaims } from "./signed-jwt.ts";

const trusted = generateKeyPairSync("ec", { namedCurve: "P-256" });
const other = generateKeyPairSync("ed25519");
const pem = trusted.publicKey.export({ type: "spki", format: "pem" });
const key = present(parsePublicKeys(String(pem))[0], "the key is valid");
const claims = { sub: "alice" };

describe("verifiedClaims", () => {
  it("finds the signer among keys of several types, if its algorithm is allowed", async () => {
    const jwt = await new SignJWT(claims).setProtectedHeader({ alg: "ES256" }).sign(trusted.privateKey);
    expect(await verifiedClaims(jwt, [other.publicKey, key], JWT_ALGORITHMS)).toEqual(claims);
    expect(await verifiedClaims(jwt, [key], ["RS256"])).toBeUndefined();
  });

  it("agrees with jose for every algorithm and key, also on changed tokens", async () => {
    const pairs = [
      trusted,
      other,
      ...["P-384", "P-521", "secp256k1"].map((namedCurve) => generateKeyPairSync("ec", { namedCurve })),
      ...[1024, 2048].map((modulusLength) => generateKeyPairSync("rsa", { modulusLength })),
      generateKeyPairSync("ed448"),
    ];
    /** Signs with any key, also with one that does not fit the algorithm. */
    const signed = (
      header: { alg: string; crit?: unknown; exp?: number },
      key: KeyObject,
      saltLength = Number(header.alg.slice(2)) / 8,
    ): string => {
      const text = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
      const isPss = header.alg.startsWith("PS") && key.asymmetricKeyType === "rsa";
      const digest = key.asymmetricKeyType?.startsWith("ed") ? null : `sha${Number(header.alg.slice(2)) || 256}`;
      const padding = isPss && {
        padding: constants.RSA_PKCS1_PSS_PADDING,
        saltLength: Math.min(saltLength, key.asymmetricKeyDetails?.modulusLength === 1024 ? 48 : 64),
      };
      return `${text}.${sign(digest, utf8(text), { key, dsaEncoding: "ieee-p1363", ...padding }).toString("base64url")}`;
    };
    const agrees = async (jwt: string, key: KeyObject): Promise<boolean> => {
      const model = await compactVerify(jwt, key, { algorithms: [...JWT_ALGORITHMS] }).then(
        () => claims,
        () => undefined,
      );
      expect(await verifiedClaims(jwt, [key]), jwt).toEqual(model);
      return model !== undefined;
    };
    const valid: [string, KeyObject][] = [];
    for (const alg of JWT_ALGORITHMS) {
      for (const { publicKey, privateKey } of pairs) {
        const jwt = signed({ alg }, privateKey);
        if (!(await agrees(jwt, publicKey))) continue;
        valid.push([jwt, publicKey]);
        for (const crit of [["exp"], [], null])
          expect(await agrees(signed({ alg, crit, exp: 1 }, privateKey), publicKey)).toBe(false);
        expect(await agrees(signed({ alg }, privateKey, 20), publicKey)).toBe(!alg.startsWith("PS"));
        expect(await verifiedClaims(jwt, [...pairs.map((pair) => pair.publicKey), publicKey])).toEqual(claims);
      }
    }
    expect(valid).toHaveLength(JWT_ALGORITHMS.length);
    const changes = [
      fc.constantFrom(...valid),
      fc.nat(),
      fc.nat(1),
      fc.constantFrom("", "A", "=", "==", ".", "\n", "+", "Ł"),
    ] as const;
    const property = fc.asyncProperty(...changes, async ([jwt, key], place, cut, text) => {
      const at = place % 3 === 0 ? jwt.length - cut : place % jwt.length;
      await agrees(jwt.slice(0, at) + text + jwt.slice(at + cut), key);
    });
    await fc.assert(property, { seed: 1, numRuns: 200 });
  });

  it("verifies with the second key that fits", async () => {
    const jwt = await new SignJWT(claims).setProtectedHeader({ alg: "ES256" }).sign(trusted.privateKey);
    const former = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey;
    expect([await verifiedClaims(jwt, [former, key]), await verifiedClaims(jwt, [former, former])]).toEqual([
      claims,
      undefined,
    ]);
  });

  it("refuses an unsigned token, an HMAC with the public key, and a key in the header", async () => {
    const jwk = await exportJWK(other.publicKey);
    for (const jwt of [
      new UnsecuredJWT(claims).encode(),
      await new SignJWT(claims).setProtectedHeader({ alg: "HS256" }).sign(utf8(pem)),
      await new SignJWT(claims).setProtectedHeader({ alg: "EdDSA", jwk }).sign(other.privateKey),
    ]) {
      expect(await verifiedClaims(jwt, [key])).toBeUndefined();
    }
  });
});

describe("public keys", () => {
  it("include each certificate of a text, but not its CA", () => {
    const [old, next] = [certificateNamed("old", "root"), certificateNamed("next", "root")];
    const keys = parsePublicKeys(old + certificateNamed("root") + next);
    expect(keys.map((one, i) => one.equals(createPublicKey(i === 0 ? old : next)))).toEqual([true, true]);
  });

  it("do not include a private key, which a read of the configuration would show", () => {
    const secret = String(trusted.privateKey.export({ type: "pkcs8", format: "pem" }));
    expect(() => arePublicKeys("keys", [secret])).toThrow("PRIVATE KEY does not belong here");
    expect(parsePublicKeys(secret)).toEqual([]);
  });
});
