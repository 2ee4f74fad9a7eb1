/** The change of the user's own password. */
import { KeyRound } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useRead } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { ActionDialog } from "../../components/dialog.tsx";
import { Checkbox, TextField } from "../../components/form.tsx";
import { Card } from "../../components/layout.tsx";
import { NewPassword } from "../../components/new-password.tsx";
import { Notice } from "../../components/states.tsx";

const PATH = "identity/password";

interface User {
  readonly name: string;
  readonly other_logins: number;
}

/** Shows nothing unless the token's login has a password that its user may change. */
export function OwnPassword({ namespace }: { readonly namespace: string }): ReactNode {
  const { data: user } = useRead<User>(PATH, { namespace });
  const [step, setStep] = useState<"changed" | "open">();
  if (user === undefined) return null;
  const action = (
    <Button icon={KeyRound} onClick={() => setStep("open")}>
      Change password
    </Button>
  );
  return (
    <Card title="Password" actions={action}>
      <p className="muted">You log in as {user.name} with a password. A new one ends your other logins.</p>
      {step === "changed" && <Notice tone="good">Your password is changed.</Notice>}
      {step === "open" && (
        <ChangeDialog
          user={user}
          namespace={namespace}
          onClose={() => setStep(undefined)}
          onDone={() => setStep("changed")}
        />
      )}
    </Card>
  );
}

interface ChangeProps {
  readonly user: User;
  readonly namespace: string;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

function ChangeDialog({ user: { name, other_logins: count }, namespace, ...dialog }: ChangeProps): ReactNode {
  const [old, setOld] = useState("");
  const [chosen, setChosen] = useState("");
  const [ends, setEnds] = useState(false);
  return (
    <ActionDialog
      {...dialog}
      verb="Change"
      title="Change your password"
      command={["password", "change", ...(ends ? ["-end-other-logins"] : [])]}
      run={() => write(PATH, { old_password: old, new_password: chosen, end_other_logins: ends }, { namespace })}
    >
      <TextField
        label="Old password"
        hint="A wrong one counts as a failed login."
        type="password"
        autoComplete="current-password"
        required
        value={old}
        onChange={setOld}
      />
      <NewPassword label="New password" username={name} value={chosen} onChange={setChosen} />
      <Checkbox label={`Also revoke the leases of my other logins (${count} now)`} checked={ends} onChange={setEnds} />
    </ActionDialog>
  );
}
