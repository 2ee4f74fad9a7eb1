/** The helpers and internals that the tests under `test/` use. */
export { SERVER_BLOCKS } from "../config/key-descriptions.ts";
export { OTHER_KEYS } from "../config/other-keys.ts";
export { parseServerConfig } from "../config/server-config.ts";
export { WorkerHost } from "../node/worker-host.ts";
export { hashPassword, verifyPassword } from "../passwords/password-hash.ts";
export { replayInto } from "../replay/restore-point.ts";
export { WorkerTurnover } from "../seal/worker-turnover.ts";
export { type NodeSettings, resolveSettings } from "../settings/settings.ts";
export { SharedLog } from "../shared-log.ts";
export { prepareAuditDirectory } from "../wiring/audit-directory.ts";
export { BACKENDS } from "./backends.ts";
export { InlineNode } from "./inline-node.ts";
export { configText, settingsOf } from "./node-config.ts";
