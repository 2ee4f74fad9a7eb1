import type { ReactNode } from "react";
import { Badge, type Tone } from "../../components/layout.tsx";
import { PersonLink } from "../../components/references.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { SecretName } from "../../components/secret-name.tsx";
import { Moment } from "../../components/time.tsx";
import type { AuditedRequest } from "./trail.ts";

const TONES: Readonly<Record<string, Tone>> = { ok: "good", wrapped: "info", denied: "bad", error: "warn" };

function Client({ client, token, parent, role, person, person_id: id, maker }: AuditedRequest): ReactNode {
  if (!client && !token) return <span className="muted">no token</span>;
  const details = [
    id ? client !== person && client : person !== client && person !== role && person,
    role,
    token && `token ${token}`,
    parent && `created by ${maker ?? parent}`,
  ];
  return (
    <>
      <div>{id ? <PersonLink id={id} name={person || client} /> : client}</div>
      <div className="muted small">{details.filter(Boolean).join(" · ")}</div>
    </>
  );
}

interface RequestsProps {
  readonly requests: readonly AuditedRequest[];
  readonly onSearch?: (filter: string) => void;
}

function textOf(request: AuditedRequest): string {
  const { client, person, role, token, operation, path, via, result, address, node, error, request_id: id } = request;
  const { name = path.replace("/data/", "/") } = request;
  return [client, person, role, token, operation, path, name, via, result, address, node, error, id].join(" ");
}

export function Requests({ requests, onSearch }: RequestsProps): ReactNode {
  return (
    <SearchTable
      label="Requests"
      rowsAtOnce={200}
      textOf={textOf}
      {...(onSearch && { onSearch })}
      rows={requests}
      keyOf={({ node, time, request_id: id }, index) => `${node} ${time} ${id || index}`}
      columns={{
        Time: ({ time }) => <Moment time={time} />,
        Client: (request) => <Client {...request} />,
        Operation: ({ operation, approved_by: approvers, reason, emergency }) => (
          <>
            {operation}
            {approvers && <div className="muted small">approved by {approvers.join(" and ")}</div>}
            {emergency && <div className="muted small">emergency</div>}
            {reason && <div className="muted small">“{reason}”</div>}
          </>
        ),
        Path: ({ path, name, via, version, recorded_path: recorded }) => (
          <>
            <code>{name ?? <SecretName path={path} />}</code>
            {Boolean(version) && <span className="muted small nowrap"> version {version}</span>}
            {recorded && (
              <div className="muted small">
                at <SecretName path={recorded} />
              </div>
            )}
            {via && (
              <div className="muted small">
                via <SecretName path={via} />
              </div>
            )}
          </>
        ),
        Result: ({ result, error }) => (
          <span title={error}>
            <Badge tone={TONES[result] ?? "neutral"}>{result}</Badge>
          </span>
        ),
        Address: ({ address }) => <span className="muted">{address}</span>,
        Node: ({ node }) => <span className="muted nowrap">{node}</span>,
      }}
    />
  );
}
