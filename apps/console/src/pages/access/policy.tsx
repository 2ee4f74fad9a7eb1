/** The editor of one policy. */
import { Trash2 } from "lucide-react";
import { lazy, type ReactNode, Suspense, useEffect, useState } from "react";
import { goTo, useParameter } from "../../api/location.ts";
import { useLoad, useMay } from "../../api/queries.ts";
import { orMissing, read, remove, write } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import type { Problem } from "../../components/code-editor.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton, ActionDialog } from "../../components/dialog.tsx";
import { Page } from "../../components/layout.tsx";
import { Loaded, Loading, Notice } from "../../components/states.tsx";
import { useDraft } from "../../session/drafts.ts";
import { Effects, TextChanges } from "./policy-effects.tsx";

const CodeEditor = lazy(() => import("../../components/code-editor.tsx"));

const CRUMBS = [{ text: "Policies", href: "/access/policies" }];
const EXAMPLE = `# Each rule grants capabilities on a path of the API.
path "secret/data/app/*" {
  capabilities = ["read"]
}
`;
/** The text is validated when the user has paused for this long. */
const PAUSE_MS = 600;

interface Draft {
  /** The stored text when the edit began; null for a new policy. */
  readonly base: string | null;
  readonly text: string;
}

interface StoredPolicy {
  readonly policy: string;
  readonly version?: number;
  readonly cas_required?: boolean;
  readonly expiration?: string;
}

export function PolicyPage({ name }: { readonly name: string }): ReactNode {
  const path = `sys/policies/acl/${name}`;
  const may = useMay([path]);
  const stored = useLoad(["policy", name], () => storedText(path));
  const deletion = stored.data && may(path, "delete") && name !== "default" && (
    <ActionButton
      dangerous
      verb="Delete"
      icon={Trash2}
      title={`Delete the policy ${name}?`}
      typed={name}
      command={["policy", "delete", name]}
      run={() => remove(path)}
      onDone={() => goTo("/access/policies")}
    >
      <Effects name={name} text="# deleted" />
    </ActionButton>
  );
  return (
    <Page title={name} crumbs={CRUMBS} actions={deletion}>
      <Loaded query={stored}>
        {(text) =>
          may.isKnown ? <PolicyEditor name={name} stored={text} mayWrite={may(path, "update")} /> : <Loading />
        }
      </Loaded>
    </Page>
  );
}

function PolicyEditor({
  name,
  stored,
  mayWrite,
}: {
  name: string;
  stored: string | null;
  mayWrite: boolean;
}): ReactNode {
  const path = `sys/policies/acl/${name}`;
  const [draft, setDraft] = useDraft<Draft>(path);
  const [isReviewing, setReviewing] = useState(false);
  const { base, text } = draft ?? { base: stored, text: stored ?? EXAMPLE };
  const { problem, warnings = [] } = useValidation(text) ?? {};
  const line = Number(useParameter("line"));
  const save = async (): Promise<void> => {
    const current = await orMissing(read<StoredPolicy>(path));
    const now = current?.policy ?? null;
    if (now !== base) {
      setDraft({ base: now, text });
      throw new Error(
        "Nothing was saved: the policy changed during your edit. The comparison above is with its new text.",
      );
    }
    // A write replaces the settings too. A token whose rule allows only the text can save a policy without them.
    const { version = 0, cas_required, expiration } = current ?? {};
    await write(path, {
      policy: text,
      ...(expiration !== undefined && { expiration, cas: version }),
      ...(cas_required === true && { cas_required, cas: version }),
    });
  };

  if (stored === null && !mayWrite) return <Notice>No policy has this name.</Notice>;
  return (
    <>
      {stored === null && <Notice>This policy does not exist yet. Saving creates it.</Notice>}
      <Suspense fallback={<Loading />}>
        <CodeEditor
          label="Policy text"
          value={text}
          line={line}
          problem={problem ?? undefined}
          onChange={mayWrite ? (next) => setDraft(next === base ? undefined : { base, text: next }) : undefined}
        />
      </Suspense>
      {problem && (
        <Notice tone="bad">
          Line {problem.line}: {problem.message}
        </Notice>
      )}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warn">
          {warning}
        </Notice>
      ))}
      {mayWrite && (
        <div className="row end">
          {draft && <Button onClick={() => setDraft(undefined)}>Discard</Button>}
          <Button look="primary" disabled={text === stored || Boolean(problem)} onClick={() => setReviewing(true)}>
            Review changes
          </Button>
        </div>
      )}
      <Command words={["policy", "read", name]} />
      {isReviewing && (
        <ActionDialog
          verb="Save"
          title={`Save the policy ${name}?`}
          command={["policy", "write", name, "policy.hcl"]}
          run={save}
          onDone={() => setDraft(undefined)}
          onClose={() => setReviewing(false)}
        >
          <TextChanges before={base ?? ""} after={text} />
          <Effects name={name} text={text} />
        </ActionDialog>
      )}
    </>
  );
}

async function storedText(path: string): Promise<string | null> {
  return (await orMissing(read<StoredPolicy>(path)))?.policy ?? null;
}

interface Validation {
  readonly problem: Problem | null;
  readonly warnings: readonly string[];
}

/** Returns the node's verdict on the text, or undefined while the user types. */
function useValidation(text: string): Validation | undefined {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  const { data } = useLoad(["validation", settled], (signal) =>
    write<Validation>("sys/policies/validate", { policy: settled }, { signal }),
  );
  return settled === text ? data : undefined;
}
