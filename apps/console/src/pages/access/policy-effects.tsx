/** What a policy's new text changes: its lines, and the access of its holders. */
import type { ChangedHolder } from "@strongroom/workflows/responses";
import { diffLines } from "diff";
import type { ReactNode } from "react";
import { useLoad } from "../../api/queries.ts";
import { type Envelope, hasStatus, request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Badge } from "../../components/layout.tsx";
import { Loaded, Notice } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { HolderName } from "./holder-name.tsx";
import "./policy-effects.css";

/** The unchanged lines that are shown on each side of a change. */
const CONTEXT_LINES = 4;

export function TextChanges({ before, after }: { readonly before: string; readonly after: string }): ReactNode {
  return (
    <pre className="text-changes">
      {diffLines(before, after).map(({ added, removed, value }, index) => {
        const Part = added ? "ins" : removed ? "del" : "span";
        const sign = added ? "+" : removed ? "−" : " ";
        const lines = value
          .replace(/\n$/, "")
          .split("\n")
          .map((line) => `${sign} ${line}`);
        const left = lines.length - 2 * CONTEXT_LINES;
        if (Part === "span" && left > CONTEXT_LINES) lines.splice(CONTEXT_LINES, left, `⋯ ${left} unchanged lines`);
        // biome-ignore lint/suspicious/noArrayIndexKey: the parts have no identity but their place.
        return <Part key={index}>{lines.join("\n")}</Part>;
      })}
    </pre>
  );
}

/** Lists the entities, groups, tokens, login roles, links and webhooks that would gain or lose access. */
export function Effects({ name, text }: { readonly name: string; readonly text: string }): ReactNode {
  const call = { operation: "update", path: "sys/policies/diff", body: { name, policy: text } } as const;
  const { may } = useRules();
  const enabled = may(call.path, "update") && may(call.path, "sudo");
  const load = (signal: AbortSignal) => request<Envelope<{ holders: ChangedHolder[] }>>({ ...call, signal });
  const query = useLoad(["diff", name, text], load, { enabled });
  if (!enabled || hasStatus(query.error, 403)) {
    return (
      <Notice tone="warn">
        This applies at once to every token with the policy. To see who gains and loses, your token needs update and
        sudo on sys/policies/diff.
      </Notice>
    );
  }
  return (
    <Loaded query={query}>
      {({ data: { holders }, warnings }) => (
        <>
          <HolderChanges holders={holders} />
          {warnings && <Notice tone="warn">{warnings.join(" ")}</Notice>}
        </>
      )}
    </Loaded>
  );
}

export function HolderChanges({ holders }: { readonly holders: readonly ChangedHolder[] }): ReactNode {
  return (
    <>
      <h3>Who gains and who loses</h3>
      {holders.length === 0 ? (
        <p className="muted">No entity, group, token, login role, link or webhook gains or loses access.</p>
      ) : (
        <div className="card">
          <Table
            label="Changes of access"
            rowsAtOnce={20}
            rows={holders.flatMap((holder) => holder.changes.map((change) => ({ ...holder, ...change })))}
            columns={{
              Holder: (row) => (
                <>
                  <HolderName holder={row} /> <span className="muted">{row.kind}</span>
                </>
              ),
              Path: ({ path }) => <code>{path}</code>,
              Change: ({ gained, lost, conditions_changed: hasConditions, weakened }) => (
                <div className="row">
                  {gained.length > 0 && <Badge tone="good">gains {gained.join(", ")}</Badge>}
                  {lost.length > 0 && <Badge tone="bad">loses {lost.join(", ")}</Badge>}
                  {weakened && <Badge tone="warn">weakens {weakened.join(", ")}</Badge>}
                  {hasConditions && !weakened && <Badge tone="warn">other conditions</Badge>}
                </div>
              ),
            }}
          />
        </div>
      )}
    </>
  );
}
