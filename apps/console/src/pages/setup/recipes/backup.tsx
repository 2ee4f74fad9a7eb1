/** A schedule of backups, and its first backup. */
import { read, write } from "../../../api/request.ts";
import { Facts } from "../../../components/layout.tsx";
import { MayLink } from "../../../components/may-link.tsx";
import { type ScheduleStatus, SHARED_DISK, scheduleFacts } from "../backups.tsx";
import { SCHEDULES } from "../catalog.ts";
import { type Answers, MORE, NAME, type Recipe, type Step, shell, until } from "../recipe.ts";

type Name = keyof typeof INITIAL;

const INITIAL = {
  store: "aws-s3",
  bucket: "",
  region: "",
  keyId: "",
  key: "",
  folder: "",
  interval: "1h",
  retain: "48",
  window: "24h",
  prefix: "strongroom",
  endpoint: "",
  ca: "",
  name: "main",
};

const INTERVALS: Readonly<Record<string, string>> = { "1h": "Every hour", "6h": "Every 6 hours", "24h": "Every day" };

const WINDOWS: Readonly<Record<string, string>> = { "24h": "The last day", "168h": "The last week", "0s": "Off" };

export const backup: Recipe<Name> = {
  lead: "The leader saves the encrypted state at an interval, and verifies each file. Opening one needs the key shares.",
  initial: () => INITIAL,
  questions({ store, keyId }) {
    const isBucket = store === "aws-s3";
    return [
      { name: "store", label: "Store", options: { "aws-s3": "An S3 bucket", local: "A folder of the nodes" } },
      !isBucket && {
        name: "folder",
        label: "Folder",
        placeholder: "/mnt/backups",
        hint: "All nodes should share it, on another disk than their data.",
      },
      isBucket && { name: "bucket", label: "Bucket" },
      isBucket && { name: "region", label: "Region", placeholder: "found automatically", isOptional: true },
      isBucket && {
        name: "keyId",
        label: "Access key ID",
        hint: "Leave it empty to use the node's own credentials.",
        isOptional: true,
      },
      isBucket && keyId !== "" && { name: "key", label: "Secret access key", kind: "secret" },
      { name: "interval", label: "How often", options: INTERVALS },
      { name: "retain", label: "Backups to keep", format: { pattern: String.raw`[1-9]\d*`, title: "A number" } },
      { name: "window", label: "Restore to any moment of", options: WINDOWS },
      isBucket && { name: "prefix", label: "Folder in the bucket", isFolded: true },
      isBucket && { name: "endpoint", label: "Endpoint", hint: "The address of a store other than AWS.", ...MORE },
      isBucket && { name: "ca", label: "CA certificate of the store", kind: "lines", ...MORE },
      { name: "name", label: "Name of the schedule", format: NAME, isFolded: true },
    ];
  },
  steps(answers) {
    const { name, interval, retain, window, store } = answers;
    const { body, secrets = {} } = destinationOf(answers);
    return [
      {
        title: `Create the schedule ${name}: ${INTERVALS[interval]?.toLowerCase()}, keeping the last ${retain}`,
        path: `${SCHEDULES}config/${name}`,
        body: { interval, retain, log_window: window, storage_type: store, ...body },
        secrets,
        needsSudo: true,
        // An empty text does not clear all of these, and the test must not count a backup in the former place.
        fixed: ["storage_type", "path_prefix", "aws_s3_bucket", "aws_s3_region", "aws_s3_endpoint"],
      },
    ];
  },
  test({ name, window }) {
    const path = `${SCHEDULES}status/${name}`;
    return {
      title: "wait for the first backup, which is read back and verified",
      commands: [shell("read", path)],
      async run({ signal }) {
        const { consecutive_errors: earlier } = await read<ScheduleStatus>(path);
        // A write ends the pause after a failed run.
        if (earlier > 0) await write(`${SCHEDULES}config/${name}`);
        const status = await until(signal, async () => {
          const now = await read<ScheduleStatus>(path);
          if (now.consecutive_errors > earlier) throw new Error(now.last_snapshot_error);
          const problem = now.archive_damage || now.archive_error;
          if (problem) throw new Error(problem);
          const isReadBack = window === "0s" || now.restorable_from !== "";
          return now.consecutive_errors === 0 && now.last_success_start !== "" && isReadBack ? now : undefined;
        });
        const content = (
          <>
            <Facts facts={scheduleFacts(status)} />
            <p>
              <MayLink path={`${SCHEDULES}config/`} needs="list" href="/setup/backups">
                The list of schedules
              </MayLink>{" "}
              shows its state from now on.
            </p>
          </>
        );
        const doubt = status.shares_data_disk ? SHARED_DISK : undefined;
        return { summary: "The first backup is saved and verified.", doubt, content };
      },
    };
  },
};

function destinationOf(answers: Answers<Name>): Pick<Step, "body" | "secrets"> {
  const { store, folder, bucket, region, keyId, key, prefix, endpoint, ca } = answers;
  if (store === "local") return { body: { path_prefix: folder } };
  return {
    body: {
      path_prefix: prefix,
      aws_s3_bucket: bucket,
      aws_s3_region: region,
      aws_s3_endpoint: endpoint,
      ...(endpoint !== "" && { aws_s3_force_path_style: true }),
      aws_s3_ca_certificate: ca,
      aws_access_key_id: keyId,
    },
    secrets: { aws_secret_access_key: keyId && key },
  };
}
