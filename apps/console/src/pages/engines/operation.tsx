/** Runs one operation of a mount. Nothing is sent when the page opens, because a read may issue a credential. */

import { type ReactNode, useState } from "react";
import { isObject, type Json, type JsonObject, textOf } from "../../api/json.ts";
import { useParameter } from "../../api/location.ts";
import type { Query } from "../../api/paths.ts";
import { useOnce } from "../../api/queries.ts";
import { type Envelope, request } from "../../api/request.ts";
import { SubmitButton } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionDialog } from "../../components/dialog.tsx";
import { Checkbox, Form } from "../../components/form.tsx";
import { Card } from "../../components/layout.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { Moment } from "../../components/time.tsx";
import { type Endpoint, filled } from "../../forms/description.ts";
import { Inputs } from "../../forms/inputs.tsx";
import { Result } from "../../forms/result.tsx";
import { bodyOf, durationText, type Edits, type Fields } from "../../forms/values.ts";
import { formWords, writeCommand } from "../../forms/write.ts";
import { useSession } from "../../session/store.ts";
import { RevokeLease } from "./leases.tsx";
import { NameField } from "./name-field.tsx";
import type { Runnable } from "./places.ts";
import type { Task } from "./tasks.ts";
import { AuthorityLifetime } from "./tuning.tsx";

const MARGIN_MS = 60_000;

interface OperationProps {
  readonly mountPath: string;
  readonly endpoint: Endpoint;
  readonly operation: Runnable;
  readonly task: Task | undefined;
}

export function Operation({ mountPath, endpoint, operation, task }: OperationProps): ReactNode {
  const linked = { [endpoint.parameters[0]?.name ?? ""]: useParameter("name") };
  const [names, setNames] = useState<Readonly<Record<string, string>>>(linked);
  const [edits, setEdits] = useState<Edits>({});
  const [isText, setText] = useState(true);
  const [isConfirming, setConfirming] = useState(false);
  const path = filled(endpoint.pattern, (name) => names[name] || name.toUpperCase());
  const isWrite = operation === "update" || operation === "delete";
  // The description gives a read the fields of the write beside it.
  const fields = operation === "update" || endpoint.operations.update === undefined ? endpoint.fields : {};
  const takesText = task !== undefined && ("plaintext" in fields || "ciphertext" in fields);
  const run = useOnce({
    mutationFn: () => {
      const { plaintext } = edits;
      const encoded = takesText && isText && typeof plaintext === "string" && { plaintext: toBase64(plaintext) };
      const values = bodyOf(fields, { ...edits, ...encoded });
      return request<Json>({
        operation,
        path,
        exact: true,
        ...(operation === "update" ? { body: values } : { query: queryOf(values) }),
      });
    },
  });
  const words =
    operation === "update"
      ? writeCommand({ operation, path, fields, edits })
      : queryCommand(operation, path, fields, edits);
  // The command does not convert text, so it must not ask for it.
  const inBase64 = (word: string): string =>
    takesText && isText && /^(?:-ask=plaintext$|plaintext=@)/.test(word) ? "plaintext=@plaintext.base64" : word;
  const command = endpoint.parameters.every(({ name }) => names[name]) ? words.map(inBase64) : [];

  return (
    <>
      <Form className="card stack padded" onSubmit={() => (isWrite && !task ? setConfirming(true) : run.mutate())}>
        {endpoint.parameters.map((parameter) => (
          <NameField
            key={parameter.name}
            endpoint={endpoint}
            operation={operation}
            parameter={parameter}
            listPath={task?.names && mountPath + task.names}
            value={names[parameter.name] ?? ""}
            onChange={(value) => setNames({ ...names, [parameter.name]: value })}
          />
        ))}
        <Inputs fields={fields} edits={edits} onChange={setEdits} form={endpoint.form} parameters={names} />
        {"max_path_length" in fields && "ttl" in fields && <AuthorityLifetime mountPath={mountPath} />}
        {takesText && (
          <Checkbox label="The plaintext is text: convert it to and from base64" checked={isText} onChange={setText} />
        )}
        <Command words={command} />
        <Failure error={isConfirming ? null : run.error} />
        <div className="row end">
          <SubmitButton busy={run.isPending}>{task?.title ?? "Run"}</SubmitButton>
        </div>
      </Form>
      {isConfirming && (
        <ActionDialog
          dangerous
          verb="Run"
          title={`Run ${path}?`}
          command={command}
          run={() => run.mutateAsync()}
          onClose={() => setConfirming(false)}
        >
          <p>
            {endpoint.description.startsWith(endpoint.operations[operation] ?? "") ||
              `${endpoint.operations[operation]} `}
            {endpoint.description}
          </p>
        </ActionDialog>
      )}
      {run.isSuccess && (
        <Outcome key={run.submittedAt} body={run.data} secrets={endpoint.secrets} decodesText={takesText && isText} />
      )}
    </>
  );
}

interface OutcomeProps {
  readonly body: Json;
  readonly secrets: Endpoint["secrets"];
  readonly decodesText: boolean;
}

function Outcome({ body, secrets, decodesText }: OutcomeProps): ReactNode {
  const envelope: unknown = isObject(body) && "request_id" in body ? body : { data: body };
  const {
    data,
    auth = null,
    warnings,
    lease_id: leaseId,
    lease_duration: seconds = 0,
  } = envelope as Envelope<Json> & { auth?: Json };
  const plaintext = isObject(data) && decodesText ? data["plaintext"] : undefined;
  const shown =
    isObject(data) && typeof plaintext === "string" ? { ...data, ...decoded(plaintext) } : (data ?? withDuration(auth));
  return (
    <>
      {warnings?.length ? <Notice tone="warn">{warnings.join(" ")}</Notice> : null}
      {(leaseId || (isObject(auth) && auth["orphan"] === false)) && (
        <LoginLimit seconds={isObject(auth) ? Number(auth["lease_duration"]) : seconds} />
      )}
      {shown === null ? (
        <Notice tone="good">Done.</Notice>
      ) : (
        <Card title="Result" actions={leaseId && <RevokeLease id={leaseId} />}>
          <Result data={shown} secrets={data ? secrets : ["client_token"]} />
          {leaseId && (
            <Notice>
              <p>
                These credentials are shown only now. Their lease ends in {durationText(seconds)}:{" "}
                <code>{leaseId}</code>
              </p>
            </Notice>
          )}
        </Card>
      )}
    </>
  );
}

/** Warns if the token of the session would expire before a lease or a child that it has issued. */
function LoginLimit({ seconds }: { readonly seconds: number }): ReactNode {
  const { expiresAtMs = null, isOwned } = useSession() ?? {};
  const [nowMs] = useState(Date.now);
  // Both were counted from a TTL, at different times.
  if (expiresAtMs === null || nowMs + seconds * 1000 <= expiresAtMs + MARGIN_MS) return null;
  return (
    <Notice tone="warn">
      This ends earlier if your token does, which is valid until <Moment time={new Date(expiresAtMs).toISOString()} />.{" "}
      {isOwned && "When your login ends, the console renews that token for it, up to the maximum TTL of your login."}
    </Notice>
  );
}

/** Returns the words of a command that sends a query; none while a value is malformed. */
function queryCommand(operation: Runnable, path: string, fields: Fields, edits: Edits): string[] {
  try {
    const given = Object.entries(queryOf(bodyOf(fields, edits))).filter(([, text]) => text !== "");
    const pairs = formWords(Object.fromEntries(given) as JsonObject, fields);
    return operation === "list" ? ["list", ...pairs.map((pair) => `-${pair}`), path] : [operation, path, ...pairs];
  } catch {
    return [];
  }
}

function withDuration(auth: Json): Json {
  if (!isObject(auth)) return auth;
  const seconds = Number(auth["lease_duration"]);
  return { ...auth, lease_duration: seconds > 0 ? durationText(seconds) : "unlimited" };
}

function queryOf(values: JsonObject): Query {
  const text = (value: Json): string => (Array.isArray(value) ? value.join(",") : textOf(value));
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, text(value)]));
}

function toBase64(text: string): string {
  return btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));
}

/** Bytes that are no UTF-8 stay in base64. */
function decoded(base64: string): { plaintext: string; encoding?: string } {
  try {
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    return { plaintext: new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes) };
  } catch {
    return { plaintext: base64, encoding: "base64, because the bytes are not text" };
  }
}
