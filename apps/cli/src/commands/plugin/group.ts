import type { Commands } from "../../command.ts";

export const PLUGIN_COMMANDS: Commands = {
  "plugin deregister": {
    summary: "Remove a plugin from the catalog",
    load: async () => (await import("./deregister.ts")).pluginDeregister,
  },
  "plugin info": {
    summary: "Show a plugin of the catalog",
    load: async () => (await import("./info.ts")).pluginInfo,
  },
  "plugin list": {
    summary: "List the plugins of the catalog",
    load: async () => (await import("./list.ts")).pluginList,
  },
  "plugin register": {
    summary: "Add a plugin to the catalog",
    load: async () => (await import("./register.ts")).pluginRegister,
  },
  "plugin reload": {
    summary: "Restart a plugin on all nodes",
    load: async () => (await import("./reload.ts")).pluginReload,
  },
};
