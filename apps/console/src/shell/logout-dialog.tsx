/** Asks whether a logout also ends what the login has issued. */
import type { ReactNode } from "react";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Notice } from "../components/states.tsx";
import { Moment } from "../components/time.tsx";
import type { Dependents } from "../session/lifetime.ts";

interface LogoutProps {
  /** Undefined if the node has not listed them. */
  readonly dependents: Dependents | undefined;
  readonly onLogOut: (revokes: boolean) => void;
  readonly onClose: () => void;
}

const KINDS = { lease: "Credentials", token: "Token", batch: "Batch tokens", cubbyhole: "Cubbyhole entry" };

export default function LogoutDialog({ dependents, onLogOut, onClose }: LogoutProps): ReactNode {
  const { items = [], count = 0 } = dependents ?? {};
  const isCubbyhole = items.map(({ kind }) => kind === "cubbyhole");
  const mayKeep = dependents === undefined || isCubbyhole.includes(false);
  return (
    <Dialog title="Log out?" onClose={onClose}>
      {dependents === undefined ? (
        <Notice tone="warn">The node has not answered, so it is unknown what this login has issued.</Notice>
      ) : (
        <>
          <p>These depend on your login:</p>
          <ul aria-label="Issued by this login">
            {items.map(({ kind, name, expire_time: until }, index) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: tokens may be alike in all that is shown
              <li key={index}>
                {KINDS[kind]} <code>{name}</code>
                {until && (
                  <span className="muted">
                    , until <Moment time={until} />
                  </span>
                )}
              </li>
            ))}
            {count > items.length && <li>and {count - items.length} more</li>}
          </ul>
        </>
      )}
      {mayKeep && (
        <p>
          Credentials and tokens that you keep last until they expire, at most for the maximum TTL of your login. A
          token ends with all that it has issued.
        </p>
      )}
      {isCubbyhole.includes(true) && <Notice tone="warn">The cubbyhole is lost with the login.</Notice>}
      <div className="row end">
        <Button onClick={onClose}>Cancel</Button>
        <Button look="danger" onClick={() => onLogOut(true)}>
          Log out and end them
        </Button>
        {mayKeep && (
          <Button look="primary" onClick={() => onLogOut(false)}>
            Log out and keep them
          </Button>
        )}
      </div>
    </Dialog>
  );
}
