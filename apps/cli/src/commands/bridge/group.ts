import type { Commands } from "../../command.ts";

export const BRIDGE_COMMANDS: Commands = {
  "bridge close": {
    summary: "Stop asking the old server",
    load: async () => (await import("./close.ts")).bridgeClose,
  },
  "bridge dismiss": {
    summary: "Accept a gap that an import has left",
    load: async () => (await import("./dismiss.ts")).bridgeDismiss,
  },
  "bridge open": {
    summary: "Accept the credentials of the old server",
    load: async () => (await import("./open.ts")).bridgeOpen,
  },
  "bridge status": {
    summary: "Show what still depends on the old server",
    load: async () => (await import("./status.ts")).bridgeStatus,
  },
};
