/** The editor of one policy. */

import { Trash2 } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { goTo, useParameter } from "../../api/location.ts";
import { OutdatedError } from "../../api/outdated.ts";
import { policyHref } from "../../api/paths.ts";
import { useLoad } from "../../api/queries.ts";
import { GatedError, hasStatus, orMissing, read, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import type { Problem } from "../../components/code-editor.tsx";
import { Command, CopyButton } from "../../components/copy.tsx";
import { ActionDialog, DeleteButton } from "../../components/dialog.tsx";
import { Page, Tabs } from "../../components/layout.tsx";
import { lazy } from "../../components/lazy.tsx";
import { Loaded, Loading, Notice, Warnings } from "../../components/states.tsx";
import { Moment } from "../../components/time.tsx";
import { useDraft } from "../../session/drafts.ts";
import { Effects, TextChanges } from "./policy-effects.tsx";
import { PolicyHistory, usePolicyHistory } from "./policy-history.tsx";

const CodeEditor = lazy(() => import("../../components/code-editor.tsx"), <Loading />);

const CRUMBS = [{ text: "Policies", href: "/access/policies" }];
const IMMUTABLE = ["root", "response-wrapping"];
const EXAMPLE = `# Each rule grants capabilities on a path of the API.
# To give someone a folder of secrets, Share on its page is simpler.
path "secret/data/app/*" {
  capabilities = ["read"]
}

# The names in a folder, and the versions of its secrets.
path "secret/metadata/app/*" {
  capabilities = ["list", "read"]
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
  const { isKnown, may } = useRules();
  const isHistory = useParameter("view") === "history";
  const [mayRead, mayWrite] = [may(path, "read"), may(path, "update") && !IMMUTABLE.includes(name)];
  const stored = useLoad(["policy", name], () => orMissing(read<StoredPolicy>(path)), { enabled: mayRead });
  const ended = usePolicyHistory(name, stored.data === null).data;
  const hasHistory = Boolean(stored.data?.version) || (stored.data === null && Boolean(ended));
  const [text, history] = [policyHref(name), `${policyHref(name)}?view=history`];
  const deletion = stored.data && may(path, "delete") && name !== "default" && !IMMUTABLE.includes(name) && (
    <DeleteButton
      path={path}
      icon={Trash2}
      title={`Delete the policy ${name}?`}
      typed={name}
      command={["policy", "delete", name]}
      basis={stored.data.policy}
      readBasis={async () => (await read<StoredPolicy>(path)).policy}
      onDone={() => goTo("/access/policies")}
    >
      <Effects name={name} text="# deleted" />
    </DeleteButton>
  );
  const tabs = [
    { text: "Text", href: text },
    { text: "History", href: history },
  ];
  return (
    <Page title={name} crumbs={may("sys/policies/acl/", "list") ? CRUMBS : []} actions={deletion}>
      {(hasHistory || isHistory) && <Tabs tabs={tabs} current={isHistory ? history : text} />}
      {isKnown && !mayRead ? (
        <Notice>To see this policy, your token needs read on {path}.</Notice>
      ) : (
        <Loaded query={stored}>
          {(policy) =>
            isHistory ? (
              <PolicyHistory name={name} mayWrite={mayWrite} />
            ) : (
              <PolicyEditor name={name} policy={policy} mayWrite={mayWrite} />
            )
          }
        </Loaded>
      )}
    </Page>
  );
}

interface PolicyEditorProps {
  readonly name: string;
  /** Null if it does not exist. */
  readonly policy: StoredPolicy | null;
  readonly mayWrite: boolean;
}

function PolicyEditor({ name, policy, mayWrite }: PolicyEditorProps): ReactNode {
  const path = `sys/policies/acl/${name}`;
  const stored = policy?.policy ?? null;
  const [draft, setDraft] = useDraft<Draft>(path);
  const [isReviewing, setReviewing] = useState(false);
  const { base, text } = draft ?? { base: stored, text: stored ?? EXAMPLE };
  const { problem, warnings } = useValidation(name, text) ?? {};
  const line = Number(useParameter("line"));
  const readUnchanged = async (): Promise<StoredPolicy | null> => {
    const current = await orMissing(read<StoredPolicy>(path));
    const now = current?.policy ?? null;
    if (now === base) return current;
    setDraft({ base: now, text });
    throw new OutdatedError(
      () => "Nothing was saved: the policy changed during your edit. The comparison below is with its new text.",
    );
  };
  const save = async (): Promise<void> => {
    const current = await readUnchanged();
    try {
      await replace(path, current, text);
    } catch (error) {
      if (hasStatus(error, 400)) await readUnchanged();
      throw error;
    }
  };

  if (stored === null && !mayWrite) return <Notice>No policy has this name.</Notice>;
  if (name === "root") return <Notice>This policy is built in. It allows everything, and has no text.</Notice>;
  return (
    <>
      {stored === null && <Notice>This policy does not exist yet. Saving creates it.</Notice>}
      {policy?.expiration && (
        <Notice tone="warn">
          <p>
            This policy expires on <Moment time={policy.expiration} />.
          </p>
        </Notice>
      )}
      <CodeEditor
        label="Policy text"
        value={text}
        line={line}
        problem={problem ?? undefined}
        onChange={mayWrite ? (next) => setDraft(next === base ? undefined : { base, text: next }) : undefined}
      />
      {problem && (
        <Notice tone="bad">
          Line {problem.line}: {problem.message}
        </Notice>
      )}
      <Warnings warnings={warnings} />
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
          command={writeCommand(name, policy)}
          run={save}
          onDone={() => setDraft(undefined)}
          onClose={() => setReviewing(false)}
        >
          <TextChanges before={base ?? ""} after={text} />
          <Effects name={name} text={text} />
          <p className="row muted small">
            The command reads the text from its input. <CopyButton text={text} name="the text" />
          </p>
        </ActionDialog>
      )}
    </>
  );
}

/**
 * Writes a text with check-and-set, so that a write which waits for an approval undoes no later change. A write replaces
 * the settings too, so they are sent again.
 */
async function replace(path: string, current: StoredPolicy | null, text: string): Promise<void> {
  const { version: cas, cas_required, expiration } = current ?? { version: -1 };
  const body = { policy: text, expiration, ...(cas_required === true && { cas_required }) };
  try {
    await write(path, { ...body, cas });
  } catch (error) {
    // A rule with `allowed_parameters` may allow only the text.
    const isNarrow = hasStatus(error, 403) && !(error instanceof GatedError);
    if (cas === undefined || !isNarrow) throw error;
    await write(path, body);
  }
}

/** The command reads the text from standard input. It keeps the settings, which a write would otherwise reset. */
function writeCommand(name: string, policy: StoredPolicy | null): string[] {
  const { version, cas_required: needsCas, expiration } = policy ?? {};
  const flags = [expiration && `-expiration=${expiration}`, needsCas && "-cas-required", version && `-cas=${version}`];
  return ["policy", "write", ...flags.filter((flag) => typeof flag === "string"), name, "-"];
}

interface Validation {
  readonly problem: Problem | null;
  readonly warnings: readonly string[];
}

/** Returns the node's verdict on the text, or undefined while the user types. */
function useValidation(name: string, text: string): Validation | undefined {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  const { data } = useLoad(["validation", name, settled], (signal) =>
    write<Validation>("sys/policies/validate", { name, policy: settled }, { signal }),
  );
  return settled === text ? data : undefined;
}
