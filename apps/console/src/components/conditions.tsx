/** The open conditions, each with its remedy. */
import type { ReportedCondition } from "@strongroom/runtime";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { useConditions } from "../api/conditions.ts";
import { Notice } from "./states.tsx";
import { Ago } from "./time.tsx";

export const STATE_TONES = { healthy: "good", degraded: "warn", failing: "bad" } as const;

/** Shows nothing while all is well. Before a login it shows only open conditions. Those of `except` need a subject to be shown. */
export function Conditions({
  isAnonymous = false,
  except = [],
}: {
  readonly isAnonymous?: boolean;
  readonly except?: readonly string[];
}): ReactNode {
  const { data, isError } = useConditions({ isAnonymous });
  const shown = (isError ? [] : (data?.conditions.concat(data.accepted ?? []) ?? [])).filter(
    ({ kind, state, subjects }) =>
      (state === "open" || !isAnonymous) && !(except.includes(kind) && subjects.length === 0),
  );
  if (shown.length === 0) return null;
  return (
    <section aria-label="Conditions" className="stack tight">
      {shown.map((condition) => (
        <Condition key={[condition.kind, condition.member, condition.acceptance?.until].join()} condition={condition} />
      ))}
    </section>
  );
}

function Condition({ condition }: { readonly condition: ReportedCondition }): ReactNode {
  const { kind, state, severity, summary, remedy, since, count, subjects, acceptance } = condition;
  const isOpen = state === "open";
  return (
    <Notice tone={!isOpen ? "info" : severity === "critical" ? "bad" : "warn"}>
      <p>
        <strong>{isOpen || acceptance ? summary : `The check for ${kind} has no result.`}</strong>
        {(count ?? 0) > Math.max(1, subjects.length) && ` ${count} in all.`}
        {since !== null && (
          <>
            {" It began "}
            <Ago time={since} />.
          </>
        )}
      </p>
      {subjects.map(({ name, detail }) => (
        <p key={name}>
          {name && <code>{name}</code>} {detail}
        </p>
      ))}
      {acceptance && <p>{`Accepted until ${acceptance.until.slice(0, 10)}. ${acceptance.reason}`}</p>}
      {isOpen && (
        <p>
          {withCode(remedy)} {kind === "member_sealed" && <Link href="/ceremony/unseal">Unseal in the browser</Link>}
        </p>
      )}
    </Notice>
  );
}

function withCode(text: string): ReactNode {
  return [...text.matchAll(/`([^`]+)`|[^`]+/g)].map(({ 0: plain, 1: code, index }) =>
    code === undefined ? plain : <code key={index}>{code}</code>,
  );
}
