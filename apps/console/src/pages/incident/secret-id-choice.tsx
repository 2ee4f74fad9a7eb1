/** What an offboarding does with secret IDs. Applications may depend on them, so none is destroyed unasked. */
import type { OffboardingReport as Report } from "@strongroom/workflows/responses";
import type { ReactNode } from "react";
import { Checkbox, SelectField } from "../../components/form.tsx";

const FATES = {
  keep: "Leave them, so the access does not end",
  destroy: "Destroy them, and end their logins",
  adopt: "Keep them, as my own",
};

export interface SecretIdChoice {
  readonly own: keyof typeof FATES;
  readonly adoptsUnowned: boolean;
}

export const NO_CHOICE: SecretIdChoice = { own: "keep", adoptsUnowned: false };

/** Returns the switches of `sys/offboard` that are on. The flags of the command have the same names, with hyphens. */
export function switchesOf({ own, adoptsUnowned }: SecretIdChoice, report: Report): string[] {
  // The choice of an earlier run must not act where the dialog no longer shows it.
  const { undecided_secret_ids: undecided = [] } = report;
  return [
    ...(own !== "keep" && undecided.includes("own") ? [`${own}_secret_ids`] : []),
    ...(adoptsUnowned && undecided.includes("unowned") ? ["adopt_unowned_secret_ids"] : []),
  ];
}

interface SecretIdInputsProps {
  readonly report: Report;
  readonly choice: SecretIdChoice;
  readonly onChange: (choice: SecretIdChoice) => void;
}

export function SecretIdInputs({ report, choice, onChange }: SecretIdInputsProps): ReactNode {
  const { undecided_secret_ids: undecided = [] } = report;
  return (
    <>
      {undecided.includes("own") && (
        <SelectField
          label="Secret IDs that the client has made"
          hint="The client may have kept a copy. An application whose secret ID is destroyed needs a new one."
          value={choice.own}
          options={FATES}
          onChange={(own) => onChange({ ...choice, own })}
        />
      )}
      {undecided.includes("unowned") && (
        <Checkbox
          label="Make all secret IDs without an owner my own"
          checked={choice.adoptsUnowned}
          onChange={(adoptsUnowned) => onChange({ ...choice, adoptsUnowned })}
        />
      )}
    </>
  );
}
