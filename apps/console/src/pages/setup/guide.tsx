/** The page of one recipe: its questions beside its steps, and then the result with the commands. */
import { Circle, CircleCheck, CircleX, LoaderCircle } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { Button, SubmitButton } from "../../components/button.tsx";
import { CopyButton } from "../../components/copy.tsx";
import { Form } from "../../components/form.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { Questions } from "./questions.tsx";
import type { Answers, Outcome, Recipe, Situation, Step, Test } from "./recipe.ts";
import { type Progress, type Run, useRun } from "./use-run.ts";
import { commandOf, keyOf } from "./writes.ts";
import "./setup.css";

export function Guide({ recipe, situation }: { readonly recipe: Recipe; readonly situation: Situation }): ReactNode {
  const [answers, setAnswers] = useState(() => recipe.initial(situation));
  const run = useRun();
  const [steps, test] = [recipe.steps(answers), recipe.test(answers)];
  const questions = recipe.questions(answers, situation).filter((question) => question !== false);
  const change = (next: Answers): void => {
    if (run.isRunning) return;
    // The error stays while the user corrects its cause, unless its step may have moved.
    if (recipe.steps(next).length !== steps.length) run.reset();
    setAnswers(next);
  };
  return (
    <>
      <div className="guide">
        {run.outcome ? (
          <Finished outcome={run.outcome} onChange={run.reset} />
        ) : (
          <Form className="card stack padded" onSubmit={() => run.isRunning || run.start(steps, test)}>
            {recipe.preface?.(answers)}
            <Questions questions={questions} answers={answers} onChange={change} />
            <Failure error={run.error} />
            {run.shown}
            <div className="row end">
              {run.isRunning && <Button onClick={run.stop}>Stop</Button>}
              <SubmitButton busy={run.isRunning}>{run.error ? "Try again" : "Set up and test"}</SubmitButton>
            </div>
          </Form>
        )}
        <Steps steps={steps} test={test} run={run} />
      </div>
      {run.outcome && <Commands lines={[...steps.map(commandOf), ...test.commands]} />}
    </>
  );
}

function Finished({ outcome, onChange }: { readonly outcome: Outcome; readonly onChange: () => void }): ReactNode {
  const { summary, doubt, content } = outcome;
  const card = useRef<HTMLElement>(null);
  // The button that had the focus is gone.
  useEffect(() => card.current?.focus(), []);
  return (
    <section className="card stack padded" aria-label="Result" tabIndex={-1} ref={card}>
      <Notice tone="good">{summary}</Notice>
      {doubt && (
        <Notice tone="warn">
          <p>{doubt}</p>
          <div>
            <Button onClick={onChange}>Change the answers</Button>
          </div>
        </Notice>
      )}
      {content}
    </section>
  );
}

const MARKS = {
  waiting: <Circle className="neutral" />,
  running: <LoaderCircle className="spinner neutral" role="img" aria-label="running" />,
  done: <CircleCheck className="good" role="img" aria-label="done" />,
  kept: <CircleCheck className="neutral" />,
  failed: <CircleX className="bad" role="img" aria-label="failed" />,
} satisfies Record<Progress, ReactNode>;

function Steps({ steps, test, run }: { steps: readonly Step[]; test: Test; run: Run }): ReactNode {
  const rows = [
    ...steps.map((step) => ({ key: keyOf(step), title: step.title, warnings: run.writes.warningsOf(step) })),
    { key: "test", title: `Test: ${test.title}`, warnings: [] },
  ];
  const left = run.outcome || run.error ? run.writes.leftBehind(steps) : [];
  return (
    <Card title="Steps">
      <ol className="stack checklist" aria-label="Steps">
        {rows.map(({ key, title, warnings }, index) => (
          <li key={key}>
            {MARKS[run.progress[index] ?? "waiting"]}
            <div className="grow">
              {title} {run.progress[index] === "kept" && <Badge>was there already</Badge>}
              {warnings.length > 0 && <p className="small warning">{warnings.join(" ")}</p>}
            </div>
          </li>
        ))}
      </ol>
      {left.length > 0 && (
        <Notice tone="warn">
          <p>An earlier try with other answers did the following. Undo what you do not need.</p>
          <ul>
            {left.map((step) => (
              <li key={keyOf(step)}>{step.title}</li>
            ))}
          </ul>
        </Notice>
      )}
      <p className="muted small">
        Nothing that exists is replaced. If a step fails, correct the answers and try again.
      </p>
    </Card>
  );
}

function Commands({ lines }: { readonly lines: readonly string[] }): ReactNode {
  const script = lines.join("\n");
  return (
    <Card title="The same in a terminal" actions={<CopyButton text={script} name="the commands" />}>
      <ol className="stack script" aria-label="Commands">
        {[...new Set(lines)].map((line) => (
          <li key={line}>
            <code>{line}</code>
          </li>
        ))}
      </ol>
    </Card>
  );
}
