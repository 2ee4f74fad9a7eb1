import { describe, expect, it } from "vitest";
import { certificateNamed } from "../testing/certificates.ts";
import { storedCertificates } from "./role-row.ts";

describe("storedCertificates", () => {
  it("trusts only the plain certificates in a stored text that a write would refuse or convert", () => {
    const pem =
      certificateNamed("root") +
      certificateNamed("other").replaceAll("CERTIFICATE", "TRUSTED CERTIFICATE") +
      certificateNamed("cut").slice(0, 200);
    expect(storedCertificates(pem).map(({ commonName }) => commonName)).toEqual(["root"]);
  });
});
