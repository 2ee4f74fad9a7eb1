import { Fragment, type ReactNode, useState } from "react";
import { useOnce } from "../../api/queries.ts";
import { Button, SubmitButton } from "../../components/button.tsx";
import { Form, SelectField, TextField } from "../../components/form.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { type Auth, giveSecondFactors, type MfaRequirement } from "./methods.ts";

interface SecondFactorsProps {
  readonly requirement: MfaRequirement;
  readonly accept: (auth: Auth) => Promise<void>;
  readonly onCancel: () => void;
}

const NAMES: Readonly<Record<string, string>> = {
  totp: "Authenticator app",
  duo: "Duo",
  okta: "Okta",
  pingid: "PingID",
};

/** Asks for one method of each constraint. A method that meets several of them is asked for once. */
export function SecondFactors({ requirement, accept, onCancel }: SecondFactorsProps): ReactNode {
  const [choices, setChoices] = useState<Readonly<Record<string, string>>>({});
  const [codes, setCodes] = useState<Readonly<Record<string, string>>>({});
  const usable = Object.entries(requirement.mfa_constraints).map(
    ([name, { any }]) => [name, any.filter(({ enrolled }) => enrolled !== false)] as const,
  );
  const constraints = usable.flatMap(([name, any]) => {
    const method = any.find(({ id }) => id === choices[name]) ?? any[0];
    return method === undefined ? [] : [{ name, any, method }];
  });
  const validation = useOnce({
    mutationFn: async () => {
      const given = new Map(constraints.map(({ method: { id } }) => [id, codes[id]?.replaceAll(" ", "") ?? ""]));
      await accept(await giveSecondFactors(requirement.mfa_request_id, given));
    },
  });

  if (constraints.length < usable.length) {
    return (
      <div className="stack">
        <Notice tone="warn">
          This login needs an authenticator app, and you are not enrolled. Ask an administrator of Strongroom to press
          Enrol on your page under People.
        </Notice>
        <Button onClick={onCancel}>Start again</Button>
      </div>
    );
  }
  return (
    <Form onSubmit={validation.mutate}>
      {constraints.map(({ name, any, method: { id, type, uses_passcode: usesCode } }, index) => {
        const isFirst = constraints.findIndex(({ method }) => method.id === id) === index;
        return (
          <Fragment key={name}>
            {any.length > 1 && (
              <SelectField
                label={`Second factor for ${name}`}
                value={id}
                options={Object.fromEntries(any.map((each) => [each.id, NAMES[each.type] ?? each.type]))}
                onChange={(chosen) => setChoices({ ...choices, [name]: chosen })}
              />
            )}
            {isFirst && usesCode && (
              <TextField
                label={`${NAMES[type] ?? type} code`}
                inputMode="numeric"
                autoComplete="one-time-code"
                autoFocus={index === 0}
                required
                value={codes[id] ?? ""}
                onChange={(code) => setCodes({ ...codes, [id]: code })}
              />
            )}
            {isFirst && !usesCode && <Notice>Continue, then approve the {NAMES[type]} message on your phone.</Notice>}
          </Fragment>
        );
      })}
      <Failure error={validation.error} />
      <SubmitButton busy={validation.isPending}>Continue</SubmitButton>
      <Button onClick={onCancel}>Start again</Button>
    </Form>
  );
}
