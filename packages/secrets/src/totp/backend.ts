/** One-time passwords: as an authenticator app for other services, and as a service that checks the codes of its users. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { pathCode } from "./path-code.ts";
import { pathKeyList, pathKeys } from "./path-keys.ts";

export const totpFactory: BackendFactory = {
  type: "totp",
  category: "secret",
  create: (): Backend => totp,
};

const totp: Backend = defineBackend({
  type: "totp",
  title: "One-time codes",
  help: "This backend makes and checks time-based one-time passwords.",
  paths: [pathKeyList, pathKeys, pathCode],
});
