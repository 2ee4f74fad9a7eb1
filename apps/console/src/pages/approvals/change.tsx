/** What a held write would change, as the server has compared it with the stored object. */
import type { Change, ChangeEntry, SecretsEffect } from "@strongroom/workflows/responses";
import { Eye } from "lucide-react";
import type { ReactNode } from "react";
import { type HeldRequest, isOpen } from "../../api/approvals.ts";
import { type Json, textOf } from "../../api/json.ts";
import { useAction, useLoad } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { Value } from "../../components/copy.tsx";
import { Visible } from "../../components/invisible.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { Failure, Loaded, Notice } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { HolderChanges, TextChanges } from "../access/policy-effects.tsx";
import { EffectList, TONES } from "./effect.tsx";

const SHOW = "sys/control-group/request";

interface ChangeProps {
  readonly request: HeldRequest;
  readonly change: Change<Json>;
}

/** Give it the change's ID as its key, so that values do not outlast the state that they belong to. */
export function ChangeCard({ request }: { readonly request: HeldRequest }): ReactNode {
  const values = useAction(() => write<HeldRequest>(SHOW, { accessor: request.id, values: true }, { exact: true }));
  const { change } = request;
  const effect = listedEffect(values.data ?? request);
  // The fields of a secret's settings are no keys, so the effect does not have them.
  const hasKeys = effect?.secrets.some(({ keys }) => keys !== null) === true;
  const entries = hasKeys ? [] : ((values.data ?? request).change?.entries ?? []);
  const hasValues = hasKeys ? request.effect?.has_values : change?.has_values && entries.length > 0;
  if (!effect && !change) return null;
  const summary = !effect && change && summaryOf({ request, change });
  const button = hasValues && !values.isSuccess && (
    <Button icon={Eye} busy={values.isPending} onClick={() => values.mutate()}>
      Read the values
    </Button>
  );
  return (
    <Card title={isOpen(request) ? "What changes" : "What was asked"} actions={button}>
      {summary && <p>{summary}</p>}
      {effect && <EffectList effect={effect} />}
      {entries.length > 0 && <Entries entries={entries} masked={change?.has_values === true} />}
      {entries.some(({ kind }) => kind === "written") && (
        <p className="muted small">“Written” means that it gets a value, which may be the same as before.</p>
      )}
      {button && <p className="muted small">Reading the values is audited as a read of each secret.</p>}
      <Failure error={values.error} />
      {change?.policy && <TextChanges before={change.policy.before} after={change.policy.after} />}
      {change?.policy && <PolicyHolders request={request} change={change} />}
    </Card>
  );
}

/** Returns the effect of a request on secrets, unless it has nothing to list, as for a read. */
export function listedEffect({ effect }: HeldRequest): SecretsEffect<Json> | undefined {
  return effect && effect.secrets.length + effect.notes.length > 0 ? effect : undefined;
}

function summaryOf({ request, change: { exists, entries, policy, deletion } }: ChangeProps): string {
  if (deletion !== undefined) return deletion;
  if (entries === null) return "The changes of this request are not listed: see its parameters.";
  const noun = request.secret ? "secret" : "object";
  if (request.request_operation === "delete") return exists ? `It deletes the ${noun}.` : `The ${noun} does not exist.`;
  if (!exists) return `The ${noun} does not exist yet.`;
  return entries.length === 0 && policy === undefined ? "No key or field changes." : "";
}

function Entries({
  entries,
  masked,
}: {
  readonly entries: readonly ChangeEntry<Json>[];
  readonly masked: boolean;
}): ReactNode {
  const side = (name: string, value: Json | undefined): ReactNode =>
    value !== undefined && <Value name={name} text={textOf(value)} masked={masked} />;
  return (
    <Table
      label="Changes"
      rows={entries}
      keyOf={({ name }) => name}
      columns={{
        Name: ({ name }) => <Visible text={name} />,
        Change: ({ kind }) => <Badge tone={TONES[kind]}>{kind}</Badge>,
        ...(entries.some((entry) => "before" in entry || "after" in entry) && {
          Before: ({ name, before }: ChangeEntry<Json>) => side(`the old ${name}`, before),
          After: ({ name, after }: ChangeEntry<Json>) => side(`the new ${name}`, after),
        }),
      }}
    />
  );
}

/** The list is costly, so the page asks for it once for each state of the policy. Only approvers get it. */
function PolicyHolders({ request: { id }, change }: ChangeProps): ReactNode {
  const query = useLoad(["held-holders", id, change.id], (signal) =>
    write<HeldRequest>(SHOW, { accessor: id }, { signal }),
  );
  return (
    <Loaded query={query}>
      {(answer) => {
        const { holders, holder_count: count, warnings = [] } = answer.change?.policy ?? {};
        const more = (count ?? 0) - (holders?.length ?? 0);
        return (
          <>
            {holders && <HolderChanges holders={holders} />}
            {more > 0 && <p>{more} more holders gain or lose access.</p>}
            {warnings.length > 0 && <Notice tone="warn">{warnings.join(" ")}</Notice>}
          </>
        );
      }}
    </Loaded>
  );
}
