import { ShieldQuestion } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useAction } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { Command } from "../../components/copy.tsx";
import { TextField } from "../../components/form.tsx";
import { Badge, Card, Facts } from "../../components/layout.tsx";
import { PolicyLink } from "../../components/references.tsx";
import { Empty, type Explanation, Failure, Loading, sentenceOf } from "../../components/states.tsx";
import { type Question, QuestionForm } from "./question.tsx";

export function Explain(): ReactNode {
  const [accessor, setAccessor] = useState("");
  const { mutate, data, variables, error, isIdle, isPending } = useAction((question: Question & { accessor: string }) =>
    write<Explanation>("sys/policies/explain", question),
  );
  return (
    <>
      <QuestionForm verb="Explain" onSubmit={(question) => mutate({ ...question, accessor })}>
        <TextField label="Token accessor" placeholder="Your own token" value={accessor} onChange={setAccessor} />
      </QuestionForm>
      <Failure error={error} />
      {isPending && <Loading />}
      {isIdle && (
        <Empty icon={ShieldQuestion} title="Why is a request allowed or denied?">
          The node evaluates the token's policies and names the deciding rule. Nothing is executed.
        </Empty>
      )}
      {data && (
        <>
          <Card
            title="Decision"
            actions={<Badge tone={data.allowed ? "good" : "bad"}>{data.allowed ? "allowed" : "denied"}</Badge>}
          >
            <pre>{sentenceOf(data)}</pre>
            <Facts
              facts={{
                Capabilities: data.capabilities.join(", "),
                Policies: data.policies.join(", "),
                Rules:
                  data.rules.length > 0 &&
                  data.rules.map(({ policy, line, path }) => (
                    <div key={`${policy} ${line}`}>
                      {line === 0 ? policy : <PolicyLink name={policy} line={line} />}: <code>{path}</code>
                    </div>
                  )),
              }}
            />
          </Card>
          <Command
            words={[
              "policy",
              "explain",
              ...(variables.accessor ? [`-accessor=${variables.accessor}`] : []),
              variables.path,
              variables.operation,
            ]}
          />
        </>
      )}
    </>
  );
}
