import { type CelList, celEnv, isCelError, parse, plan } from "@bufbuild/cel";
import { strings } from "@bufbuild/cel/ext";
import { fromJson } from "@bufbuild/protobuf";
import { ValueSchema } from "@bufbuild/protobuf/wkt";
import { SeededRandom } from "@strongroom/runtime/testing";
import { UNPACED } from "@strongroom/storage";
import { expect, it } from "vitest";
import { evaluationOf, unpacked } from "./evaluation.ts";
import { FUNCTIONS } from "./functions.ts";
import { Meter } from "./meter.ts";

const LEAVES = `true; false; 0; 1; 1u; 1.0; null; "a"; "b"; b"a"; x; x.a; x.b; x.c; y; [0, 1]; [true, false]; (1 / 0); int; duration("1s")`;
const FORMS = `(_ && _); (_ || _ || _); (_ ? _ : _); (true ? _ : _); (!_); (_ == _); (_ + _); (_ in _); [_, _]; {_: _}; {"a": _}; (_).a;
  (_)[_]; x[_]; has((_).a); has(x[_].a); (type(_) == int); (_).size(); strings.quote(_); (_).all(x, _); x.b.exists(y, _);
  x.exists_one(y, _); (_).map(y, _); [_, _].map(x, _); [_, _].filter(y, _); google.protobuf.ListValue{values: _};
  google.protobuf.Int64Value{value: _}`;

it("gives a random expression the value that the library gives it in one piece", async () => {
  const random = new SeededRandom(1);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T;
  const draw = (depth: number): string =>
    pick((depth === 0 ? LEAVES : FORMS).split(";"))
      .trim()
      .replaceAll(/\b_\b/g, () => draw(pick([0, depth - 1])));
  const plain = celEnv({ namespace: "test", funcs: [...strings, ...FUNCTIONS] });
  const meter = new Meter();
  const metered = celEnv({ namespace: "test", funcs: meter.functions(plain.funcs) });
  const x = fromJson(ValueSchema, { a: { a: null }, b: ["a", 1, { a: true }] });
  const outcome = (value: unknown): unknown => (isCelError(value) ? "error" : value);
  const outcomes = new Set<unknown>();
  for (let run = 0; run < 1000; run++) {
    const source = `encode_json([${draw(3)}])`;
    const paced = outcome(
      await meter.runPaced(evaluationOf(parse(source).expr, metered, meter)({ x: unpacked(x) }), UNPACED),
    );
    expect(paced, source).toBe(outcome(plan(plain, parse(source))({ x })));
    outcomes.add(paced);
  }
  expect(outcomes.size).toBeGreaterThan(40);
});

it("unpacks an object inside JSON once, and not at each access", () => {
  const list = unpacked(fromJson(ValueSchema, [{ a: 1 }])) as CelList;
  expect(list.get(0)).toBeDefined();
  expect(list.get(0)).toBe(list.get(0));
});
