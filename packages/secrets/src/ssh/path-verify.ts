/** `verify`: a host redeems a one-time password. The password itself is the proof, so no token is needed. */

import { definePath, type PathDefinition, refused, requireCutOver } from "@strongroom/logical";
import { sha256Hex } from "@strongroom/runtime/node";
import { deleteOtp, readOtp } from "./otp-row.ts";

/** With these a host's helper tests its configuration. */
const ECHO = { request: "verify-echo-request", response: "verify-echo-response" } as const;

export const pathVerify: PathDefinition = definePath({
  pattern: "verify",
  access: "login",
  fields: { otp: { type: "string", secret: true, description: "The one-time password.", default: "" } },
  operations: {
    update: {
      summary: "Redeem a one-time password.",
      handler(context, _request, given) {
        const { storage } = context;
        const password = given.get("otp");
        if (password === ECHO.request) return { kind: "data", data: { message: ECHO.response } };
        const hash = sha256Hex(password);
        const otp = readOtp(storage, hash);
        if (otp === undefined) throw refused("OTP not found");
        requireCutOver(context, otp.move, "redeems this password");
        deleteOtp(storage, hash);
        context.recordEnd?.({ kind: "object", name: `creds/${otp.role_name}` });
        return { kind: "data", data: { ip: otp.ip, role_name: otp.role_name, username: otp.username } };
      },
    },
  },
  synopsis: "Redeems a one-time password.",
  description: "Returns the user and the address that it was issued for, once.",
});
