import { type ReactNode, useRef, useState } from "react";
import { useAction } from "../../api/queries.ts";
import { hasCode, hasStatus } from "../../api/request.ts";
import { SubmitButton } from "../../components/button.tsx";
import { Checkbox, Form, TextField } from "../../components/form.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { parseShare } from "./share.ts";

interface ShareFormProps {
  readonly label?: string;
  /** The text of the button, which says what the share does. */
  readonly verb: string;
  readonly give: (share: string) => Promise<unknown>;
  /** The advice for a request whose outcome is not known. */
  readonly ifUnanswered?: string;
}

/** Takes one share. The field is empty again after each attempt. */
export function ShareForm(props: ShareFormProps): ReactNode {
  const { label = "Your key share", verb, give, ifUnanswered = "Give your share again. It counts only once." } = props;
  const [text, setText] = useState("");
  const [isShown, setShown] = useState(false);
  const input = useRef<HTMLInputElement>(null);
  const action = useAction(async () => {
    // Mail programs wrap lines, and phones add spaces.
    const share = text.replace(/\s/g, "");
    setText("");
    input.current?.focus();
    parseShare(share);
    await give(share);
  });
  const { error } = action;
  const isWrong = hasCode(error, "wrong_share", "invalid_share");
  return (
    <Form className="stack share-form" onSubmit={() => text.trim() !== "" && action.mutate()}>
      {!isSecureContext && (
        <Notice tone="warn">This connection is not encrypted. Others on the network could read your share.</Notice>
      )}
      <div className="stack tight">
        <TextField
          ref={input}
          label={label}
          type={isShown ? "text" : "password"}
          placeholder="Paste it here"
          required
          aria-invalid={isWrong}
          value={text}
          onChange={setText}
        />
        <Checkbox label="Show what I type" checked={isShown} onChange={setShown} />
      </div>
      {isWrong ? (
        <Notice tone="bad">
          <strong>This share is wrong.</strong>
          <p>It may be mistyped, replaced by a newer one, or from another cluster. Nothing is lost: try again.</p>
        </Notice>
      ) : (
        <Failure error={error} />
      )}
      {hasStatus(error, 0, 500, 502, 503, 504) && <Notice tone="warn">{ifUnanswered}</Notice>}
      <SubmitButton busy={action.isPending}>{verb}</SubmitButton>
    </Form>
  );
}
