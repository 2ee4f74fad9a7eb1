/** The page that offboards a client: its plan, the run and the result, as `strongroom offboard` has them. */
import type { OffboardingReport as Report } from "@strongroom/sharing/responses";
import { useQuery } from "@tanstack/react-query";
import { UserX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useNamespace } from "../../api/location.ts";
import { type Envelope, request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { Checkbox } from "../../components/form.tsx";
import { LastAdministrator } from "../../components/last-administrator.tsx";
import { Page, type Place } from "../../components/layout.tsx";
import { Empty, Loaded, Notice, Warnings } from "../../components/states.tsx";
import { PeriodSelect } from "../audit/coverage.tsx";
import { ReportTables } from "./report.tsx";

interface OffboardingProps {
  /** A name that `strongroom offboard` takes. */
  readonly client: string;
  /** The pages above. The result leads back to the last one. */
  readonly crumbs: readonly Place[];
}

export function Offboarding({ client, crumbs }: OffboardingProps): ReactNode {
  const [since, setSince] = useState("");
  const [result, setResult] = useState<Envelope<Report>>();
  const path = `sys/offboard/${client}`;
  // A token in a request's path would reach the logs of proxies.
  const isToken = /^hv[sb]\./.test(client);
  const plan = useQuery({
    queryKey: ["offboard", client, since, useNamespace()],
    // A plan searches the whole audit trail, and the result of the run replaces it.
    staleTime: "static",
    enabled: !isToken && result === undefined,
    queryFn: ({ signal }) => request<Envelope<Report>>({ operation: "read", path, query: { since }, signal }),
  });
  const shown = result ?? plan.data;
  const back = crumbs.at(-1);
  if (isToken) return <Empty title="Name a token by its accessor" />;
  const content = ({ data: report, warnings }: Envelope<Report>): ReactNode => (
    <>
      <Verdict report={report} />
      {report.clean && report.unchecked && <p className="muted small">Not checked: {report.unchecked}.</p>}
      <Warnings warnings={warnings} />
      <ReportTables report={report} />
    </>
  );
  return (
    <Page
      title={`Offboard ${shown?.data.client.name ?? ""}`}
      lead="Offboarding ends all access of a person, a role or a token, and finds the secrets that it still knows."
      crumbs={crumbs}
    >
      {result ? content(result) : <Loaded query={plan}>{content}</Loaded>}
      <div className="row">
        <span className="muted">Reads searched:</span>
        <PeriodSelect since={since} onChange={setSince} />
        <div className="row end grow">
          {shown && shown.data.clean !== true && (
            <Run client={client} since={since} report={shown.data} onResult={setResult} />
          )}
          {result && back && (
            <LinkButton look={result.data.clean ? "primary" : undefined} href={back.href} text="Continue" />
          )}
        </div>
      </div>
      {!result && <Command words={["offboard", "-plan", ...(since ? [`-since=${since}`] : []), client]} />}
    </Page>
  );
}

function Verdict({ report: { client, clean, problems, secrets, verdict } }: { readonly report: Report }): ReactNode {
  const isUnknown = verdict?.answer === "unknown";
  const planned = `The result would ${isUnknown ? "be unknown" : "not be clean"}.`;
  const reached = `${isUnknown ? "Unknown whether anything is left" : "Not clean"}. Remove each cause, and repeat.`;
  const due = secrets.filter(({ state }) => state === "due").length;
  return (
    <>
      {clean === undefined && <Notice>This is the plan. Nothing has been changed.</Notice>}
      {clean === true && <Notice tone="good">Clean: {client.name} has no access left.</Notice>}
      {problems.length > 0 && (
        <Notice tone={clean === undefined || isUnknown ? "warn" : "bad"}>
          <strong>{clean === undefined ? planned : reached}</strong>
          {problems.map((problem) => (
            <p key={problem}>{problem}</p>
          ))}
        </Notice>
      )}
      {clean !== undefined && due > 0 && (
        <Notice tone="warn">
          {due === 1 ? "1 secret needs" : `${due} secrets need`} new values. Open each one below.
        </Notice>
      )}
    </>
  );
}

interface RunProps {
  readonly client: string;
  readonly since: string;
  readonly report: Report;
  readonly onResult: (result: Envelope<Report>) => void;
}

function Run({ client, since, report, onResult }: RunProps): ReactNode {
  const [rotate, setRotate] = useState(false);
  const [self, setSelf] = useState(false);
  const [accepted, setAccepted] = useState<Readonly<Record<string, boolean>>>({});
  const { grants = [] } = report;
  const accept = grants.flatMap((each) => (accepted[each.kind] ? each.name : []));
  const acceptance = (kind: string, label: string): ReactNode =>
    grants.some((each) => each.kind === kind) && (
      <Checkbox label={label} checked={!!accepted[kind]} onChange={(on) => setAccepted({ ...accepted, [kind]: on })} />
    );
  const path = `sys/offboard/${client}`;
  const { name } = report.client;
  const rotatable = report.secrets.filter((each) => each.can_rotate && each.state !== "rotated").length;
  const isSelf = report.needs_self === true;
  if (!useRules().may(path, "update")) return null;
  const body = { since, rotate, self, ...(accept.length > 0 && { accept }) };
  const flags = [since && `-since=${since}`, rotate ? "-rotate" : "", self ? "-self" : ""].filter(Boolean);
  return (
    <ActionButton
      dangerous
      look="primary"
      icon={UserX}
      verb="Offboard"
      text={report.clean === undefined ? "Offboard now" : "Repeat"}
      title={`Offboard ${name}?`}
      command={["offboard", ...flags, ...accept.map((each) => `-accept=${each}`), client]}
      run={async () => onResult(await request({ operation: "update", path, body }))}
    >
      <p>
        {report.logins.some(({ kind }) => kind === "role") && "The role is deleted. "}
        {report.logins.some(({ kind }) => kind === "entity") && "The person is disabled. "}
        All tokens and leases in the plan are revoked, also those that applications use. This cannot be undone.
      </p>
      {rotatable > 0 && (
        <Checkbox
          label={`Also rotate ${rotatable === 1 ? "the secret that has" : `the ${rotatable} secrets that have`} a rotation`}
          checked={rotate}
          onChange={setRotate}
        />
      )}
      {acceptance("login", `${name} cannot use the listed logins of others`)}
      {acceptance("reads", "The values of the untraced reads are replaced")}
      {isSelf && <LastAdministrator />}
      {isSelf && <Checkbox label="Go on, although this ends my own login" checked={self} onChange={setSelf} />}
    </ActionButton>
  );
}
