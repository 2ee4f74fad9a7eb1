import { X509Certificate } from "node:crypto";
import { plainHex } from "@strongroom/x509";
import { describe, expect, it } from "vitest";
import { ISSUERS } from "../issuers/directory.ts";
import { PkiMount } from "../testing/pki-mount.ts";
import { revoker } from "./revoker.ts";

describe("the revocations of a mount", () => {
  it("match no other CA's certificate that claims their serial number and key identifier", async () => {
    const [{ mount }, { mount: other }] = [await PkiMount.withRoot(), await PkiMount.withRoot()];
    const [revoked, foreign] = [await mount.revoked(), await other.issue()];
    const { revocations } = await revoker.list(mount.storage, "");
    const matching = ({ certificate }: typeof revoked) =>
      revocations.filter(({ serial, signer }) =>
        revoker.matches(signer, { serial, authorityKeyId: "", der: new X509Certificate(certificate).raw }),
      );
    expect(matching(revoked)).toMatchObject([{ serial: plainHex(revoked.serial_number) }]);
    expect(matching(foreign)).toEqual([]);
  });

  it("can be asked and listed after a leader has died half-way through erasing the mount", async () => {
    const { mount, root } = await PkiMount.withRoot();
    const serial = plainHex((await mount.revoked()).serial_number);
    mount.storage.delete(ISSUERS.rowPath(root.issuer_id));
    expect(revoker.hasRevoked(mount.storage, { serial, authorityKeyId: "" })).toBe(false);
    expect((await revoker.list(mount.storage, "")).revocations).toEqual([]);
  });
});
