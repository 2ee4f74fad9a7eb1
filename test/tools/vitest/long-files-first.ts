import { BaseSequencer, type TestSpecification } from "vitest/node";

/**
 * Starts the files under `test/` before the unit tests, so that no worker ends a run alone with a long file. Without the
 * times of an earlier run, vitest orders files by size, and some of the longest have only a few lines.
 */
export default class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      moduleId.startsWith(`${this.ctx.config.root}/test/`) ? 0 : 1;
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}
