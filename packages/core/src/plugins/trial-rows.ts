import { comparePaths } from "@strongroom/barrier";
import { type PluginRows, refused } from "@strongroom/logical";
import { copyBytes } from "@strongroom/runtime";

const MAX_BYTES = 16 * 1024 * 1024;

/** Returns rows in memory, for the trial of a program before its mount is stored. */
export function trialRows(): PluginRows {
  const rows = new Map<string, Uint8Array>();
  let writtenBytes = 0;
  return {
    get: async (key) => rows.get(key),
    async put(key, value) {
      writtenBytes += key.length + value.length;
      if (writtenBytes > MAX_BYTES) throw refused("a plugin may write 16 MiB while it is set up");
      rows.set(key, copyBytes(value));
    },
    delete: async (key) => void rows.delete(key),
    async list(prefix, { after, limit } = {}) {
      const below = [...rows.keys()].filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
      const children = new Set(below.map((rest) => rest.slice(0, rest.indexOf("/") + 1) || rest));
      const sorted = [...children].sort(comparePaths);
      return sorted.filter((name) => after === undefined || comparePaths(name, after) > 0).slice(0, limit);
    },
  };
}
