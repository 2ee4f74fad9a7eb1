/** The form that decides how the key is split, for an initialization and for a rekey. */
import { type ReactNode, useState } from "react";
import { useAction } from "../../api/queries.ts";
import { SubmitButton } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Checkbox, Field, Form, inputsOf, TextField } from "../../components/form.tsx";
import { Card } from "../../components/layout.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { readPgpKey } from "./share.ts";

export interface Split {
  readonly shares: number;
  readonly threshold: number;
  /** One for each share, or none. */
  readonly custodians: readonly string[];
  readonly pgpKeys: readonly string[];
}

interface SplitFormProps {
  readonly verb: string;
  readonly initial: Pick<Split, "shares" | "threshold"> & Partial<Pick<Split, "custodians">>;
  /** The equivalent command, and the word with which its flags for the shares begin. */
  readonly command: readonly string[];
  readonly flag: "key" | "recovery";
  readonly run: (split: Split) => Promise<unknown>;
}

const MAX_SHARES = 255;

export function SplitForm({ verb, initial, command, flag, run }: SplitFormProps): ReactNode {
  const [sharesText, setShares] = useState(String(initial.shares));
  const [thresholdText, setThreshold] = useState(String(initial.threshold));
  const [names, setNames] = useState<Readonly<Record<number, string>>>(
    Object.fromEntries((initial.custodians ?? []).map((name, i) => [i + 1, name])),
  );
  const [files, setFiles] = useState<Readonly<Record<number, File | undefined>>>({});
  const [usesPgp, setUsesPgp] = useState(false);
  const [shares, threshold] = [Number(sharesText), Number(thresholdText)];
  const places = Array.from({ length: Math.min(shares, MAX_SHARES) }, (_, i) => i + 1);
  const nameInput = inputsOf(names, setNames);
  const isNamed = places.some((place) => names[place]?.trim());
  const custodians = isNamed ? places.map((place) => names[place]?.trim() || `Share ${place}`) : [];
  const chosen = usesPgp ? places.flatMap((place) => files[place] ?? []) : [];
  const action = useAction(async () =>
    run({ shares, threshold, custodians, pgpKeys: await Promise.all(chosen.map(readPgpKey)) }),
  );
  const flags = [
    `-${flag}-shares=${shares}`,
    `-${flag}-threshold=${threshold}`,
    ...(isNamed ? [`-custodians=${custodians.join(",")}`] : []),
    ...(usesPgp ? [`-${flag === "key" ? "" : "recovery-"}pgp-keys=${chosen.map(({ name }) => name).join(",")}`] : []),
  ];
  return (
    <Form className="stack narrow" onSubmit={() => action.mutate()}>
      <Card title="Shares">
        <div className="ceremony-pairs">
          <TextField
            label="Number of shares"
            type="number"
            required
            min={1}
            max={MAX_SHARES}
            value={sharesText}
            onChange={setShares}
          />
          <TextField
            label="Shares needed"
            type="number"
            required
            min={shares > 1 ? 2 : 1}
            max={shares}
            value={thresholdText}
            onChange={setThreshold}
          />
        </div>
        {threshold >= 1 && threshold <= shares && <Margin shares={shares} threshold={threshold} />}
      </Card>
      <Card title="Custodians">
        <p className="muted">
          A custodian is the person who keeps a share. Names are optional. They show who has taken part in a ceremony,
          and are stored unencrypted.
        </p>
        <div className="ceremony-pairs">
          {places.map((place) => (
            <div key={place} className="stack tight">
              <TextField label={`Custodian ${place}`} {...nameInput(place)} />
              {usesPgp && (
                <Field label={`Public PGP key ${place}`}>
                  {(tied) => (
                    <input
                      {...tied}
                      type="file"
                      required
                      onChange={({ target }) => setFiles({ ...files, [place]: target.files?.[0] })}
                    />
                  )}
                </Field>
              )}
            </div>
          ))}
        </div>
        <Checkbox label="Encrypt each share to its custodian's PGP key" checked={usesPgp} onChange={setUsesPgp} />
      </Card>
      <Command words={[...command, ...flags]} />
      <Failure error={action.error} />
      <div className="row end">
        <SubmitButton busy={action.isPending}>{verb}</SubmitButton>
      </div>
    </Form>
  );
}

function Margin({ shares, threshold }: Pick<Split, "shares" | "threshold">): ReactNode {
  const spare = shares - threshold;
  if (spare === 0) return <Notice tone="warn">No share may be lost, because each one is needed.</Notice>;
  return (
    <Notice>
      Any {threshold} of the {shares} custodians can act together. Up to {spare} {spare === 1 ? "share" : "shares"} may
      be lost.
    </Notice>
  );
}
