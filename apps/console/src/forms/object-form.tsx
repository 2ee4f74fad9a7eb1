/** The form of one object of the API, such as a role or a mount's settings. */

import { type ReactNode, useState } from "react";
import type { Json, JsonObject } from "../api/json.ts";
import { OutdatedError } from "../api/outdated.ts";
import { queries, useAction, useLoad } from "../api/queries.ts";
import { type Envelope, hasStatus, orMissing, read, request } from "../api/request.ts";
import { useRules } from "../api/rules.ts";
import { Button, SubmitButton } from "../components/button.tsx";
import { Command } from "../components/copy.tsx";
import { Form } from "../components/form.tsx";
import { Card } from "../components/layout.tsx";
import { Failure, Loaded, Loading, Notice } from "../components/states.tsx";
import { useDraft } from "../session/drafts.ts";
import type { Endpoint } from "./description.ts";
import { Inputs } from "./inputs.tsx";
import { isGiven, Result } from "./result.tsx";
import { conflictOf, durationText, type Edits, isSecret, storedValue } from "./values.ts";
import { type FormWrite, writeBody, writeCommand } from "./write.ts";

interface ObjectFormProps {
  readonly endpoint: Endpoint;
  readonly path: string;
  /** Buttons for an object that exists. */
  readonly actions?: ReactNode;
  /** Shows only these fields, in this order. */
  readonly only?: readonly string[];
}

/** The object, null if it does not exist, or the refusal to read it. */
type Stored = JsonObject | null | Error;

export function ObjectForm(props: ObjectFormProps): ReactNode {
  return (
    <Loaded query={useLoad(["object", props.path], () => load(props.path))}>
      {(stored) => <Editor {...props} stored={stored} />}
    </Loaded>
  );
}

function load(path: string): Promise<Stored> {
  return orMissing(read<JsonObject>(path, { exact: true })).catch((error: unknown) => {
    // Some settings answer 400 until they are first written.
    if (hasStatus(error, 400, 403)) return error;
    throw error;
  });
}

function objectIn(stored: Stored): JsonObject | undefined {
  return stored instanceof Error || stored === null ? undefined : stored;
}

function Editor({
  endpoint,
  path,
  actions,
  only,
  stored: loaded,
}: ObjectFormProps & { readonly stored: Stored }): ReactNode {
  const { fields, form, operations, rewrite } = endpoint;
  const stored = objectIn(loaded);
  const { may, isKnown } = useRules();
  const [edits = {}, setEdits] = useDraft<Edits>(path);
  const [wasSaved, setSaved] = useState(false);
  const isPatch = stored !== undefined && operations.patch !== undefined && may(path, "patch");
  const isWhole = stored !== undefined && rewrite === "whole" && !isPatch;
  const operation = isPatch ? "patch" : "update";
  const writeTo = (object: JsonObject | undefined): FormWrite => ({
    operation,
    path,
    fields,
    edits,
    kept: isWhole ? object : undefined,
  });

  const save = useAction(
    async () => {
      const current = objectIn(await load(path));
      const conflict = conflictOf(stored, current, edits);
      if (conflict !== undefined) {
        await queries.invalidateQueries({ queryKey: ["object", path] });
        throw new OutdatedError((who) => `Nothing was saved: ${conflict(who)}.`);
      }
      return request<Envelope<Json> | null>({ operation, path, body: writeBody(writeTo(current)) });
    },
    () => {
      setEdits(undefined);
      setSaved(true);
    },
  );

  if (!isKnown) return <Loading />;
  const mayWrite = isPatch || (stored ? may(path, "update") && rewrite !== "never" : may(path, "create", "update"));
  const unread = Object.keys(fields).filter((name) => isSecret(fields[name]) && stored?.[name] === undefined);
  const others = Object.entries(stored ?? {})
    .filter(([name, value]) => isGiven(value) && (!mayWrite || !(name in fields || name === "connection_details")))
    .map(([name, value]) => {
      const seconds = fields[name]?.format === "duration" && storedValue(stored ?? {}, name);
      return [name, typeof seconds === "number" ? durationText(seconds) : value] as const;
    });
  const change = (next: Edits): void => {
    setEdits(Object.keys(next).length === 0 ? undefined : next);
    setSaved(false);
  };
  const isEdited = Object.keys(edits).length > 0;
  return (
    <>
      {stored && <div className="row">{actions}</div>}
      {loaded instanceof Error && <Failure error={loaded} />}
      {mayWrite && hasStatus(loaded, 403) && (
        <Notice tone="warn">The form shows none of the stored values, and saving may replace them.</Notice>
      )}
      {loaded === null && <Notice>This does not exist yet.{mayWrite && " Saving creates it."}</Notice>}
      {mayWrite && isWhole && unread.length > 0 && (
        <Notice tone="warn">
          Without the capability patch, saving clears {unread.join(" and ")} unless you enter the value again.
        </Notice>
      )}
      {rewrite === "never" && save.data?.data && (
        <Card title="Created">
          <Result data={save.data.data} secrets={endpoint.secrets} />
        </Card>
      )}
      {mayWrite && (
        <Form className="card" onSubmit={save.mutate}>
          <div className="stack padded">
            <Inputs fields={fields} form={form} stored={stored} edits={edits} onChange={change} only={only} />
            <Command words={stored && !isEdited ? ["read", path] : writeCommand(writeTo(stored))} />
          </div>
          <div className="stack tight form-actions">
            <Failure error={save.error} />
            {wasSaved && (
              <Notice tone={save.data?.warnings?.length ? "warn" : "good"}>
                Saved. {save.data?.warnings?.join(" ")}
              </Notice>
            )}
            <div className="row end">
              {isEdited && <Button onClick={() => change({})}>Discard</Button>}
              <SubmitButton busy={save.isPending}>Save</SubmitButton>
            </div>
          </div>
        </Form>
      )}
      {others.length > 0 && (
        <Card title="Details">
          <Result data={Object.fromEntries(others)} secrets={endpoint.secrets} />
        </Card>
      )}
      {!mayWrite && <Command words={["read", path]} />}
    </>
  );
}
