/** Declares the protobuf messages that programs build. They are never serialized, so field numbers do not matter. */
import { create } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  DescriptorProtoSchema,
  type EnumDescriptorProto,
  EnumDescriptorProtoSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";

export const SCALAR: typeof Type = Type;

/** A scalar, the full name of a message, or a list of either. */
type FieldType = Type | string | readonly [Type | string];

/** A message with the fields `key` and `value` is the entry of a map. */
export function message(
  name: string,
  fields: Readonly<Record<string, FieldType>>,
  ...nestedType: DescriptorProto[]
): DescriptorProto {
  const field = Object.entries(fields).map(([fieldName, declared], index) => {
    const [type, label] = typeof declared === "object" ? [declared[0], Label.REPEATED] : [declared, Label.OPTIONAL];
    return {
      name: fieldName,
      number: index + 1,
      label,
      ...(typeof type === "string" ? { type: Type.MESSAGE, typeName: type } : { type }),
    };
  });
  return create(DescriptorProtoSchema, {
    name,
    field,
    nestedType,
    options: { mapEntry: Object.keys(fields).join() === "key,value" },
  });
}

/** Each constant is named after the enumeration and one of `values`, such as `KeyUsage.KeyUsageCertSign`. */
export function enumeration(
  name: string,
  values: readonly string[],
  numberAt: (index: number) => number,
): EnumDescriptorProto {
  return create(EnumDescriptorProtoSchema, {
    name,
    value: values.map((value, index) => ({ name: name + value, number: numberAt(index) })),
  });
}
