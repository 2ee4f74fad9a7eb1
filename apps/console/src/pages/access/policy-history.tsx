/** The kept versions of a policy: what each has changed, and the way back to it. */

import type { History } from "@strongroom/workflows/responses";
import type { UseQueryResult } from "@tanstack/react-query";
import { Undo2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { goTo, useParameter } from "../../api/location.ts";
import { policyHref } from "../../api/paths.ts";
import { useLoad, useRead } from "../../api/queries.ts";
import { orElse, read, write } from "../../api/request.ts";
import { Command } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { SelectField } from "../../components/form.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Empty, Failure, Loaded, Loading, Notice } from "../../components/states.tsx";
import { Moment } from "../../components/time.tsx";
import { Effects, TextChanges } from "./policy-effects.tsx";

/** The result is null if the name has no kept versions, or if the cluster keeps none yet. */
export function usePolicyHistory(name: string, enabled = true): UseQueryResult<History | null> {
  return useLoad(["policy-history", name], (signal) => readHistory(name, signal), { enabled });
}

function readHistory(name: string, signal?: AbortSignal): Promise<History | null> {
  return orElse(read<History>(`sys/policies/acl/${name}`, { query: { history: true }, signal }), [400, 404], null);
}

export function PolicyHistory({ name, mayWrite }: { readonly name: string; readonly mayWrite: boolean }): ReactNode {
  const asked = Number(useParameter("version"));
  return (
    <Loaded query={usePolicyHistory(name)}>
      {(history) => {
        const newest = history?.versions.at(-1)?.version;
        if (!history || newest === undefined) return <Empty title="No version of this policy is kept" />;
        const chosen = history.versions.some(({ version }) => version === asked) ? asked : newest;
        return (
          <>
            {history.deletion_time && (
              <Notice tone="warn">
                <p>
                  This policy ended on <Moment time={history.deletion_time} />. Its versions are kept for 30 days.
                </p>
              </Notice>
            )}
            <Comparison key={chosen} name={name} history={history} chosen={chosen} mayWrite={mayWrite} />
            <Card flush title="Versions">
              <SearchTable
                label="Versions"
                rows={history.versions.toReversed()}
                keyOf={({ version }) => String(version)}
                textOf={({ version, created_by: author }) => `${version} ${author?.actor ?? ""}`}
                columns={{
                  Version: ({ version }) => (
                    <Link className="nowrap" href={`${policyHref(name)}?view=history&version=${version}`}>
                      Version {version}
                    </Link>
                  ),
                  State: ({ version, restored_from: source }) => (
                    <div className="row">
                      {version === newest && !history.deletion_time && <Badge tone="good">in force</Badge>}
                      {source !== undefined && <Badge>restores {source}</Badge>}
                    </div>
                  ),
                  Written: ({ created_time: time }) => (time ? <Moment time={time} /> : "not recorded"),
                  By: ({ created_by: author }) => author?.actor,
                }}
              />
            </Card>
            <Command words={["policy", "history", name]} />
          </>
        );
      }}
    </Loaded>
  );
}

interface VersionProps {
  readonly name: string;
  readonly history: History;
  readonly chosen: number;
}

function Comparison({ name, history, chosen, mayWrite }: VersionProps & { readonly mayWrite: boolean }): ReactNode {
  const numbers = history.versions.map(({ version }) => version);
  const [base, setBase] = useState(String(numbers.findLast((number) => number < chosen) ?? 0));
  const [before, after] = [useText(name, Number(base)), useText(name, chosen)];
  const isInForce = chosen === numbers.at(-1) && !history.deletion_time;
  const others = numbers.filter((number) => number !== chosen).map((number) => [number, `Version ${number}`]);
  const restore = mayWrite && !isInForce && after.text !== undefined && (
    <Restore name={name} history={history} chosen={chosen} text={after.text} />
  );
  return (
    <Card title={`Version ${chosen}`} actions={restore}>
      <div className="row">
        <SelectField
          label="Compared with"
          value={base}
          options={{ 0: "Nothing: show the whole text", ...Object.fromEntries(others) }}
          onChange={setBase}
        />
      </div>
      <Failure error={before.error ?? after.error} />
      {before.text !== undefined && after.text !== undefined ? (
        <TextChanges before={before.text} after={after.text} />
      ) : (
        !(before.error ?? after.error) && <Loading />
      )}
    </Card>
  );
}

function Restore({ name, history, chosen, text }: VersionProps & { readonly text: string }): ReactNode {
  const { version, cas_required, expiration, deletion_time: ended } = history;
  const current = useText(name, ended ? 0 : version);
  const hasExpired = expiration !== undefined && expiration === ended;
  const kept = hasExpired ? undefined : expiration;
  const body = { policy: text, restored_from: chosen, cas: ended ? -1 : version, cas_required, expiration: kept };
  return (
    <ActionButton
      verb="Restore"
      icon={Undo2}
      title={`Restore version ${chosen} of ${name}?`}
      command={["policy", "rollback", `-version=${chosen}`, ...(hasExpired ? ["-ttl=0"] : []), name]}
      basis={basisOf(history)}
      readBasis={async () => basisOf(await readHistory(name))}
      isReady={current.text !== undefined || current.error !== null}
      run={() => write(`sys/policies/acl/${name}`, body)}
      onDone={() => goTo(`${policyHref(name)}?view=history`, { replace: true })}
    >
      <p>Its text becomes a new version, and applies at once. The other versions stay.</p>
      {hasExpired && <Notice tone="warn">The policy had expired. It now has no end.</Notice>}
      {current.text !== undefined && <TextChanges before={current.text} after={text} />}
      <Effects name={name} text={text} />
    </ActionButton>
  );
}

function basisOf(history: History | null): unknown {
  return [history?.version, history?.deletion_time];
}

/** Version 0 is the empty text. */
function useText(name: string, version: number): { readonly text: string | undefined; readonly error: Error | null } {
  const { data, error } = useRead<{ policy: string }>(`sys/policies/acl/${name}`, {
    query: { version },
    enabled: version > 0,
  });
  return { text: version === 0 ? "" : data?.policy, error };
}
