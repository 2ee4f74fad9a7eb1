import type { Holder } from "@strongroom/workflows/responses";
import { Users } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useNamespace } from "../../api/location.ts";
import { Command } from "../../components/copy.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { PolicyLink } from "../../components/references.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { useSecretName } from "../../components/secret-name.tsx";
import { Empty, Loaded, Warnings } from "../../components/states.tsx";
import { HolderName, holderName } from "./holder-name.tsx";
import { nothingFound, useHolders } from "./holders.ts";
import { type Question, QuestionForm } from "./question.tsx";
import { Revocation } from "./revocation.tsx";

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

export function partsOf({ reaches = [], except = [] }: Partial<Holder>, nameOf: (path: string) => string): ReactNode {
  return (
    <>
      <code>{reaches.map(nameOf).join(", ")}</code>
      {except.length > 0 && <div className="muted small">except {except.map(nameOf).join(", ")}</div>}
    </>
  );
}

export function GrantingRules({
  rules,
  conditions,
  namespace,
}: Pick<Holder, "rules" | "conditions" | "namespace">): ReactNode {
  const here = useNamespace();
  return (
    <>
      {rules.map(({ policy, line, path, from }) => (
        <div key={`${policy} ${line} ${path}`}>
          {line === 0 ? (
            <span>{policy}</span>
          ) : (
            <PolicyLink name={policy} line={line} namespace={namespace && `${here}/${namespace}`} below={namespace} />
          )}
          {path && (
            <>
              : <code>{path}</code>
            </>
          )}
          {from && (
            <span className="muted"> from {from.startsWith("entity ") ? "the person's own policies" : from}</span>
          )}
        </div>
      ))}
      <div className="muted small">{conditions.join("; ")}</div>
    </>
  );
}

/** The holders of an operation on a path, each with the rules that grant it and a way to end it. */
export function Holders({ path, operation, title }: Question & { readonly title?: string }): ReactNode {
  const secretName = useSecretName();
  const query = useHolders({ path, operation });
  return (
    <>
      <Warnings warnings={query.data?.warnings} />
      <Card flush {...(title && { title })}>
        <Loaded query={query}>
          {({ data: { holders, verdict } }) => (
            <SearchTable
              label="Holders"
              rows={sorted(holders)}
              empty={<Empty icon={Users} title={nothingFound(verdict)} />}
              keyOf={({ kind, namespace, id }) => `${kind} ${namespace} ${id}`}
              textOf={(holder) => [textOf(holder), ...(holder.reaches ?? []).map(secretName)].join(" ")}
              columns={{
                Holder: (holder) => <HolderName holder={holder} />,
                Kind: ({ kind }) => <Badge>{kind === "entity" ? "person" : kind}</Badge>,
                ...(holders[0]?.reaches && { Reaches: (holder: Holder) => partsOf(holder, secretName) }),
                "Granted by": (holder) => <GrantingRules {...holder} />,
                Actions: (holder) => <Revocation holder={holder} path={path} />,
              }}
            />
          )}
        </Loaded>
      </Card>
      <Command words={["policy", "who-can", operation, path]} />
    </>
  );
}

/** Tokens come last: there are many, and most belong to a person or a role above. */
function sorted(holders: readonly Holder[]): Holder[] {
  const keyOf = (holder: Holder): string => `${Number(holder.kind === "token")} ${holder.kind} ${holderName(holder)}`;
  return holders.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

function textOf(holder: Holder): string {
  const { kind, id, logins = [], token, role, destination, rules, reaches = [] } = holder;
  const granting = rules.flatMap(({ policy, from }) => [policy, from]);
  return [
    holderName(holder),
    kind === "entity" ? "person" : kind,
    id,
    ...logins,
    token,
    role,
    destination,
    ...granting,
    ...reaches,
  ].join(" ");
}
