/** The plan or the result of an offboarding. */
import { coverageLines, ownAccess } from "@strongroom/workflows/offboard";
import type { OffboardingReport as Report } from "@strongroom/workflows/responses";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { Badge, Card, type Tone } from "../../components/layout.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { useSecretName } from "../../components/secret-name.tsx";
import { Notes } from "../../components/states.tsx";
import { Moment } from "../../components/time.tsx";
import { incidentHref } from "./links.tsx";

interface Held {
  readonly kind: string;
  readonly name: string;
  readonly state: string;
  readonly detail?: string;
  readonly until?: string | null;
}

const ENDED = ["disabled", "deleted", "revoked", "destroyed", "stopped", "adopted", "rotated"];

export function ReportTables({ report }: { readonly report: Report }): ReactNode {
  const secretName = useSecretName();
  const held = heldIn(report);
  const isPlan = report.clean === undefined;
  const state = (row: { readonly state: string }): ReactNode => {
    const tone: Tone = ENDED.includes(row.state) ? "good" : isPlan && row.state !== "due" ? "neutral" : "warn";
    return <Badge tone={tone}>{row.state}</Badge>;
  };
  return (
    <>
      <Card flush title={isPlan ? "Access that ends" : "Access"}>
        <SearchTable
          label="Access"
          rows={held}
          empty="The client holds no login, token, lease, link or webhook."
          textOf={(row) => Object.values(row).join(" ")}
          columns={{
            Name: ({ name, detail, until }) => (
              <>
                {name}
                <div className="muted small">
                  {detail}
                  {until && (
                    <>
                      {" "}
                      · expires <Moment time={until} />
                    </>
                  )}
                </div>
              </>
            ),
            Kind: ({ kind }) => kind,
            State: state,
          }}
        />
      </Card>
      <Card flush title="Replace: secrets that the client knows">
        <SearchTable
          label="Secrets"
          rows={report.secrets}
          empty="The records that were searched show no read or write of a current value."
          keyOf={({ path }) => path}
          textOf={({ path, name, keys, state: text }) => [path, name, ...keys, text].join(" ")}
          columns={{
            Secret: (secret) => (
              <>
                <Link href={incidentHref(secret.path)}>{secret.name ?? secret.path}</Link>
                <div className="muted small">{knowledgeOf({ ...secret, via: secret.via?.map(secretName) ?? [] })}</div>
              </>
            ),
            State: state,
          }}
        />
      </Card>
      <Notes tone="info" lines={coverageLines(report)} />
      <Card flush title="Review: what only you can judge">
        <SearchTable
          label="Review"
          rows={report.review}
          empty="There is nothing to review."
          keyOf={({ kind, name }) => `${kind} ${name}`}
          textOf={(row) => Object.values(row).join(" ")}
          columns={{
            Name: ({ name, detail }) => (
              <>
                {name}
                <div className="muted small">{detail}</div>
              </>
            ),
            Kind: ({ kind }) => kind,
          }}
        />
      </Card>
    </>
  );
}

function heldIn(report: Report): Held[] {
  const { logins, tokens, leases } = report;
  const { standing, grants } = ownAccess(report);
  return [
    ...logins.map(({ kind, name, state }) => ({ kind: kind === "entity" ? "person" : kind, name, state })),
    ...tokens.map(({ type, display_name: name, state, origin, path, expire_time: until }) => ({
      kind: type === "batch" ? "batch tokens" : "token",
      name,
      state,
      detail: `${origin}, from ${path}`,
      until: state === "live" ? until : null,
    })),
    ...leases.map(({ id, state, error }) => ({ kind: "lease", name: id, state, detail: error })),
    ...standing.map(({ kind, path, state, destination, has_owner: hasOwner }) => ({
      kind,
      name: path,
      state,
      detail: `to ${destination}${hasOwner ? "" : ", no owner"}`,
    })),
    ...grants,
  ];
}

function knowledgeOf({ state, keys, certain, can_rotate, detail, via = [] }: Report["secrets"][number]): string {
  const known = state !== "rotated" && `${certain ? "knows" : "may know"} ${keys.join(", ")}`;
  const remedy = state !== "rotated" && (detail || (can_rotate && "can rotate"));
  return [known, via.length > 0 && `via ${via.join(", ")}`, remedy].filter(Boolean).join("; ");
}
