/** The page that offboards a client: its plan, the run and the result, as `strongroom offboard` has them. */
import { offboardedText } from "@strongroom/workflows/offboard";
import type { OffboardingReport as Report } from "@strongroom/workflows/responses";
import { useQuery } from "@tanstack/react-query";
import { UserX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useNamespace } from "../../api/location.ts";
import { useRead } from "../../api/queries.ts";
import { type Envelope, request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { Checkbox } from "../../components/form.tsx";
import { LastAdministrator } from "../../components/last-administrator.tsx";
import { Page, type Place } from "../../components/layout.tsx";
import { Empty, Loaded, Notice, Warnings } from "../../components/states.tsx";
import { useWhileTrue } from "../../components/while-true.ts";
import { PeriodSelect } from "../audit/coverage.tsx";
import { type Entity, entityPath } from "../people/records.ts";
import { ReportTables } from "./report.tsx";
import { NO_CHOICE, SecretIdInputs, switchesOf } from "./secret-id-choice.tsx";

const POLL_MS = 15_000;

interface OffboardingProps {
  /** A name that `strongroom offboard` takes. */
  readonly client: string;
  /** The pages above. The result leads back to the last one. */
  readonly crumbs: readonly Place[];
}

export function Offboarding({ client, crumbs }: OffboardingProps): ReactNode {
  const [since, setSince] = useState("");
  const [{ runs, last }, setRuns] = useState<{ runs: number; last?: Envelope<Report> }>({ runs: 0 });
  const result = useWhileTrue(last, usePerson(last?.data), ({ disabled }, { data }) => disabled || !data.clean);
  const search = (period: string): void => {
    setSince(period);
    setRuns({ runs });
  };
  const path = `sys/offboard/${client}`;
  // A token in a request's path would reach the logs of proxies.
  const isToken = /^hv[sb]\./.test(client);
  const plan = useQuery({
    queryKey: ["offboard", client, since, runs, useNamespace()],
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
      <Warnings warnings={warnings} />
      <ReportTables report={report} />
      {report.unchecked && <p className="muted small">Not checked: {report.unchecked}.</p>}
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
        <PeriodSelect since={since} onChange={search} />
        <div className="row end grow">
          {shown && hasWorkLeft(shown.data) && (
            <Run
              client={client}
              since={since}
              report={shown.data}
              onResult={(next) => setRuns({ runs: runs + 1, last: next })}
            />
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

/** Follows the person of a result, whom someone may enable again. */
function usePerson(report: Report | undefined): Entity | undefined {
  const path = entityPath(report?.client.id ?? "");
  const enabled = useRules().may(path, "read") && report?.client.kind === "entity";
  return useRead<Entity>(path, { enabled, everyMs: POLL_MS }).data;
}

/** A plan that is read after an offboarding lists only what is left. */
function planText({ client, logins }: Report): string {
  const left = "This is the plan for what is left.";
  if (client.kind === "former") return `No person, role or token has the name ${client.name} now. ${left}`;
  if (logins.some(({ state }) => state === "disabled")) return `${client.name} is disabled already. ${left}`;
  return "This is the plan. Nothing has been changed.";
}

function Verdict({ report }: { readonly report: Report }): ReactNode {
  const { clean, problems, secrets } = report;
  const due = secrets.filter(({ state }) => state === "due").length;
  return (
    <>
      {clean === undefined && <Notice>{planText(report)}</Notice>}
      {clean === true && <Notice tone="good">{offboardedText(report)}</Notice>}
      {clean === false && problems.length === 0 && (
        <Notice tone="warn">
          {offboardedText(report)} But audit records are missing, so the lists may be too short.
        </Notice>
      )}
      {problems.length > 0 && (
        <Notice tone={clean === undefined ? "warn" : "bad"}>
          <strong>{clean === undefined ? "This would not end:" : "Not ended. Remove each cause, and repeat."}</strong>
          {problems.map((problem) => (
            <p key={problem}>{problem}</p>
          ))}
          {report.undecided_secret_ids?.includes("own") && (
            <p>The dialog of the button below asks whether to destroy or to keep the secret IDs.</p>
          )}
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

function hasWorkLeft(report: Report): boolean {
  return report.clean !== true || rotatableIn(report) > 0 || report.undecided_secret_ids !== undefined;
}

function rotatableIn({ secrets }: Report): number {
  return secrets.filter((each) => each.can_rotate && each.state !== "rotated").length;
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
  const [secretIds, setSecretIds] = useState(NO_CHOICE);
  const path = `sys/offboard/${client}`;
  const { name } = report.client;
  const rotatable = rotatableIn(report);
  const isSelf = report.needs_self === true;
  if (!useRules().may(path, "update")) return null;
  const switches = [rotate ? "rotate" : "", self ? "self" : "", ...switchesOf(secretIds, report)].filter(Boolean);
  const body = { since, ...Object.fromEntries(switches.map((each) => [each, true])) };
  const flags = [...(since ? [`-since=${since}`] : []), ...switches.map((each) => `-${each.replaceAll("_", "-")}`)];
  return (
    <ActionButton
      dangerous
      look="primary"
      icon={UserX}
      verb="Offboard"
      text={report.clean === undefined ? "Offboard now" : "Repeat"}
      title={`Offboard ${name}?`}
      command={["offboard", ...flags, client]}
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
      <SecretIdInputs report={report} choice={secretIds} onChange={setSecretIds} />
      {isSelf && <LastAdministrator />}
      {isSelf && <Checkbox label="Go on, although this ends my own login" checked={self} onChange={setSelf} />}
    </ActionButton>
  );
}
