import { Users } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useNamespace } from "../../api/location.ts";
import { useLoad } from "../../api/queries.ts";
import { type Envelope, request } from "../../api/request.ts";
import { Command } from "../../components/copy.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { PolicyLink } from "../../components/references.tsx";
import { Empty, Loaded, Notice } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { HolderName, type NamedHolder } from "./holder-name.tsx";
import { type Question, QuestionForm } from "./question.tsx";

interface Holder extends NamedHolder {
  readonly reaches?: readonly string[];
  readonly except?: readonly string[];
  readonly rules: readonly { policy: string; path: string; line: number; from: string }[];
  readonly conditions: readonly string[];
}

export function WhoCan(): ReactNode {
  const [question, setQuestion] = useState<Question>();
  return (
    <>
      <QuestionForm verb="Find" onSubmit={setQuestion} />
      {question ? (
        <Holders {...question} />
      ) : (
        <Empty icon={Users} title="Who can use a path?">
          The node lists the entities, groups, tokens, login roles, links and webhooks, each with the rule that grants
          the access. The path can be a folder that ends in /, or a pattern with + and *.
        </Empty>
      )}
    </>
  );
}

function partsOf({ reaches = [], except = [] }: Holder): ReactNode {
  return (
    <>
      <code>{reaches.join(", ")}</code>
      {except.length > 0 && <div className="muted small">except {except.join(", ")}</div>}
    </>
  );
}

/** The holders of an operation on a path, each with the rules that grant it. */
export function Holders({ path, operation }: Question): ReactNode {
  const here = useNamespace();
  const call = { operation: "update", path: "sys/policies/who-can", body: { path, operation } } as const;
  const query = useLoad(["who-can", call.body], (signal) =>
    request<Envelope<{ holders: Holder[] }>>({ ...call, signal }),
  );
  const rulesOf = ({ rules, conditions, namespace }: Holder): ReactNode => (
    <>
      {rules.map(({ policy, line, path: pattern, from }) => (
        <div key={`${policy} ${line}`}>
          <PolicyLink name={policy} line={line} namespace={namespace && `${here}/${namespace}`} />:{" "}
          <code>{pattern}</code>
          {from && <span className="muted"> from {from}</span>}
        </div>
      ))}
      <div className="muted small">{conditions.join("; ")}</div>
    </>
  );
  return (
    <Loaded query={query}>
      {({ data: { holders }, warnings }) => (
        <>
          {warnings?.map((warning) => (
            <Notice key={warning} tone="warn">
              {warning}
            </Notice>
          ))}
          <Card flush>
            {holders.length === 0 ? (
              <Empty icon={Users} title="No policy grants this" />
            ) : (
              <Table
                label="Holders"
                rows={holders}
                keyOf={({ kind, namespace, id }) => `${kind} ${namespace} ${id}`}
                columns={{
                  Holder: (holder) => (
                    <>
                      <HolderName holder={holder} />
                      <code className="muted">{holder.id}</code>
                    </>
                  ),
                  Kind: ({ kind }) => <Badge>{kind}</Badge>,
                  ...(holders[0]?.reaches && { Reaches: partsOf }),
                  "Granted by": rulesOf,
                }}
              />
            )}
          </Card>
          <Command words={["policy", "who-can", operation, path]} />
        </>
      )}
    </Loaded>
  );
}
