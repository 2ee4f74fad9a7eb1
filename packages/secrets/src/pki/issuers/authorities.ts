/** The issuers of a mount, for `sys/expiring`. */
import { X509Certificate } from "node:crypto";
import type { Authority, RowReader } from "@strongroom/logical";
import { ISSUERS } from "./directory.ts";
import { readIssuer } from "./issuer-row.ts";

/** Leaves out issuers that are out of use: revoked ones, and expired ones other than the default. */
export function authoritiesOf(storage: RowReader, nowMs: number): readonly Authority[] {
  const { entries, defaultId } = ISSUERS.read(storage);
  return entries.flatMap(({ id, name }): Authority[] => {
    const { der, notAfterMs, revokedMs } = readIssuer(storage, id);
    if (revokedMs !== undefined || (notAfterMs < nowMs && id !== defaultId)) return [];
    const others = [id, ...(id === defaultId ? ["default"] : [])].map((reference) => `issuer/${reference}`);
    const subject = new X509Certificate(der).subject?.replaceAll("\n", ", ") ?? "";
    return [{ paths: [`issuer/${name || id}`, ...others], name: subject, notAfterMs }];
  });
}
