/** What a page shows in place of its content, or above it: loading, empty, refused and failed. */
import type { UseQueryResult } from "@tanstack/react-query";
import { CircleAlert, CircleCheck, Inbox, Info, LoaderCircle, type LucideIcon, TriangleAlert } from "lucide-react";
import { type ComponentType, createContext, type ReactNode, use } from "react";
import { useLoad } from "../api/queries.ts";
import { ApiError, type Call, GatedError, hasStatus, write } from "../api/request.ts";
import { useRules } from "../api/rules.ts";
import { useSession } from "../session/store.ts";
import { Button } from "./button.tsx";
import { ErrorGuide } from "./guide-link.tsx";
import type { Tone } from "./layout.tsx";

/** The offer to ask for the approval of a call. The shell provides it, because its dialog shows failures too. */
export const ApprovalOffer = createContext<ComponentType<{ readonly call: Call }>>(() => null);

export function Loading(): ReactNode {
  return (
    <div className="state" role="status">
      <LoaderCircle className="spinner" />
      <span className="muted">Loading…</span>
    </div>
  );
}

interface EmptyProps {
  readonly title: string;
  readonly icon?: LucideIcon;
  readonly tone?: Tone;
  readonly action?: ReactNode;
  readonly children?: ReactNode;
}

export function Empty({ title, icon: Icon = Inbox, tone = "neutral", action, children }: EmptyProps): ReactNode {
  return (
    <div className="state">
      <span className={`emblem ${tone}`}>
        <Icon />
      </span>
      <h2>{title}</h2>
      {children && <p className="muted">{children}</p>}
      {action}
    </div>
  );
}

const ICONS = { good: CircleCheck, warn: TriangleAlert, bad: CircleAlert, info: Info, neutral: Info };

export function Notice({ tone = "info", children }: { readonly tone?: Tone; readonly children: ReactNode }): ReactNode {
  const Icon = ICONS[tone];
  return (
    <div className={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      <Icon />
      <div className="stack tight grow">{children}</div>
    </div>
  );
}

/** Shows each line once, as a paragraph. */
export function Lines({ lines }: { readonly lines: readonly string[] }): ReactNode {
  return [...new Set(lines)].map((line) => <p key={line}>{line}</p>);
}

/** Shows the lines in one notice, or nothing if there are none. */
export function Notes({ tone, lines }: { readonly tone: Tone; readonly lines: readonly string[] }): ReactNode {
  if (lines.length === 0) return null;
  return (
    <Notice tone={tone}>
      <Lines lines={lines} />
    </Notice>
  );
}

/** Shows each warning as a notice of its own. */
export function Warnings({ warnings }: { readonly warnings: readonly string[] | null | undefined }): ReactNode {
  return warnings?.map((warning) => (
    <Notice key={warning} tone="warn">
      {warning}
    </Notice>
  ));
}

/** Shows an error, if there is one. A refusal by policy comes with its reason, and one by a gate with the way to ask. */
export function Failure({ error }: { readonly error: Error | null | undefined }): ReactNode {
  const session = useSession();
  const AskForApproval = use(ApprovalOffer);
  if (!error) return null;
  if (error instanceof GatedError) {
    return (
      <Notice tone="warn">
        <p>{error.message.replace(/^permission denied: this/, "This")}.</p>
        <AskForApproval call={error.gated} />
      </Notice>
    );
  }
  return (
    <Notice tone="bad">
      <p>{error.message.charAt(0).toUpperCase() + error.message.slice(1)}</p>
      {session !== undefined && hasStatus(error, 403) && <Reason call={error.call} />}
      {error instanceof ApiError && error.code !== "" && <ErrorGuide code={error.code} />}
    </Notice>
  );
}

/** The response of `sys/policies/explain`. */
export interface Explanation {
  readonly allowed: boolean;
  readonly explanation: string;
  readonly path: string;
  readonly name?: string;
  readonly capabilities: readonly string[];
  readonly policies: readonly string[];
  readonly rules: readonly { readonly policy: string; readonly path: string; readonly line: number }[];
}

function Reason({ call }: { readonly call: ApiError["call"] }): ReactNode {
  const path = "sys/policies/explain";
  const enabled = useRules(useSession()?.namespace).may(path, "update");
  const { data, isLoading } = useLoad(["explain", call], () => write<Explanation>(path, call), { enabled });
  if (isLoading) return null;
  if (data?.allowed === false) return <pre>{sentenceOf(data)}</pre>;
  return (
    <p>
      Your token was refused <code>{call.operation}</code> on <code>{call.path}</code>.
    </p>
  );
}

interface LoadedProps<T> {
  readonly query: UseQueryResult<T>;
  readonly children: (data: T) => ReactNode;
}

/** Renders a query's result, or its loading or failed state. While the node is away, the last result stays. */
export function Loaded<T>({ query, children }: LoadedProps<T>): ReactNode {
  if (query.isPending) return <Loading />;
  const isPassing = hasStatus(query.error, 0, 502, 503, 504);
  return (
    <>
      {query.isError && (
        <div className="stack failed">
          <Failure error={query.error} />
          {!hasStatus(query.error, 400, 403, 404) && (
            <div>
              <Button onClick={() => void query.refetch()}>Try again</Button>
            </div>
          )}
        </div>
      )}
      {query.data !== undefined && (!query.isError || isPassing) && children(query.data)}
    </>
  );
}

export function sentenceOf({ explanation, path, name = path }: Explanation): string {
  return explanation.replace(JSON.stringify(path), () => JSON.stringify(name));
}
