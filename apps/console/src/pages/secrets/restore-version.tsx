import { changesOf } from "@strongroom/workflows/promote";
import type { ReactNode } from "react";
import { useLoad } from "../../api/queries.ts";
import { type Envelope, request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { ActionDialog } from "../../components/dialog.tsx";
import { Loaded } from "../../components/states.tsx";
import { Changes } from "./changes.tsx";
import { report } from "./report.tsx";
import { apiPath, bodyFor, dataIn, type Entry, readSecret, readValues } from "./store.ts";
import { WriteEffects } from "./write-effects.tsx";

interface RestoreProps {
  readonly entry: Entry;
  readonly version: number;
  readonly onClose: () => void;
}

/** Lists the keys that a restore changes, and writes only on top of the version with which it has compared them. */
export function RestoreDialog({ entry, version, onClose }: RestoreProps): ReactNode {
  const rules = useRules();
  const query = useLoad(["secret", "restore", entry.path, version], async () => {
    const [values, newest] = await Promise.all([readValues(entry, rules, version), readSecret(entry, rules)]);
    return { values, newest, changes: changesOf(dataIn(newest), values) };
  });
  const { values, newest, changes } = query.data ?? {};
  const isUnchanged = newest?.state === "present" && changes?.length === 0;
  const run = async (): Promise<void> => {
    if (values === undefined || newest === undefined) return;
    const call = { operation: "update", path: apiPath(entry, "data"), body: bodyFor(entry, newest, values) } as const;
    const { data, warnings } = await request<Envelope<{ version: number }>>(call);
    report(entry, `Restored version ${version} as version ${data.version}.`, warnings ?? []);
  };
  return (
    <ActionDialog
      verb="Restore"
      title={`Restore version ${version}?`}
      command={["kv", "rollback", `-version=${version}`, entry.path]}
      basis={[newest?.version, newest?.state]}
      isReady={query.isSuccess && !isUnchanged}
      run={run}
      onClose={onClose}
    >
      <Loaded query={query}>
        {(found) => (
          <>
            <p>Its values become version {(found.newest.version ?? 0) + 1}, which applications then read.</p>
            <Changes changes={found.changes} isBlind={found.newest.state === "unreadable"} />
          </>
        )}
      </Loaded>
      <WriteEffects entry={entry} />
    </ActionDialog>
  );
}
