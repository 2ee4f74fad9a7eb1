/** The plugins that a mount can run. */
import { useLoad } from "../../api/queries.ts";
import { read } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";

interface ListedPlugin {
  readonly type: string;
  readonly name: string;
  readonly version: string;
  readonly builtin: boolean;
}

const CATALOG = "sys/plugins/catalog";

/** Returns each registered version under its label. There are none for a token that may not read the catalog. */
export function useRegisteredPlugins(type: string): ReadonlyMap<string, ListedPlugin> {
  const enabled = useRules().may(CATALOG, "read");
  const { data } = useLoad([CATALOG], (signal) => read<{ detailed: readonly ListedPlugin[] }>(CATALOG, { signal }), {
    enabled,
  });
  const registered = (data?.detailed ?? []).filter((plugin) => plugin.type === type && !plugin.builtin);
  return new Map(registered.map((plugin) => [`Plugin ${plugin.name} ${plugin.version}`.trimEnd(), plugin]));
}
