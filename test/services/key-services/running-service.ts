/** A key service that a conformance run has started. */
import type { TestedKeyService } from "@strongroom/seal/testing";

export interface RunningKeyService extends TestedKeyService {
  /** The name in the report, such as `AWS KMS (moto)`. */
  readonly name: string;
  readonly close: () => Promise<void>;
}
