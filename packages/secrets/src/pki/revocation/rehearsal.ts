/**
 * The certificates that are issued in the rehearsal of a move. Production trusts their CA, so each has a row until it is
 * revoked, also if its role stores none.
 */
import { beforeCutOver, JsonRow, type RehearsalHooks, type RequestContext, refused } from "@strongroom/logical";
import type { CertificateFacts } from "../certificates/certificate-row.ts";
import { readRevocation, recordRevocation } from "./revocation-row.ts";

type Context = Pick<RequestContext, "isRehearsal" | "storage">;

const FOLDER = "rehearsal/";
const ROW = new JsonRow<CertificateFacts>("a certificate of a rehearsal", { format: 1 });

export const REHEARSED_CERTIFICATES: RehearsalHooks = {
  issued: {
    noun: "certificates",
    async *list(storage) {
      for (const serial of await storage.list(FOLDER)) yield { serial };
    },
    discard(context, { serial }) {
      const facts = ROW.read(context.storage, FOLDER + (serial as string));
      if (facts === undefined) return;
      if (context.presentMs() < facts.notAfterMs && readRevocation(context.storage, facts.serial) === undefined)
        recordRevocation(context, facts);
      context.storage.delete(FOLDER + facts.serial);
    },
  },
};

export function noteIssued(
  { storage, isRehearsal }: Context,
  { serial, authority, notAfterMs }: CertificateFacts,
): void {
  if (isRehearsal?.()) ROW.write(storage, FOLDER + serial, { serial, authority, notAfterMs });
}

/** Throws `LogicalError` for a certificate of the old server in a rehearsal, since no import could undo its revocation. */
export function requireRevocable({ storage, isRehearsal }: Context, serial: string): void {
  if (isRehearsal?.() && ROW.read(storage, FOLDER + serial) === undefined)
    throw refused(beforeCutOver("revokes this certificate"));
}
