/** Answers requests of the reflection protocol from the descriptors in the generated code. */
import { type DescFile, type DescService, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { status } from "@grpc/grpc-js";
import type {
  ServerReflectionRequest,
  ServerReflectionResponseSchema,
} from "./gen/grpc/reflection/v1/reflection_pb.ts";

type Response = MessageInitShape<typeof ServerReflectionResponseSchema>;
type Answer = NonNullable<Exclude<Response, { $typeName: string }>["messageResponse"]>;

const NOT_FOUND = failure(status.NOT_FOUND, "there is no such file, symbol or extension");

/** Describes `services` and the files that they import, and nothing else. */
export function reflect(services: readonly DescService[], request: ServerReflectionRequest): Response {
  return { validHost: request.host, originalRequest: request, messageResponse: answer(services, request) };
}

function answer(services: readonly DescService[], { messageRequest: question }: ServerReflectionRequest): Answer {
  const files = withImports(services.map(({ file }) => file));
  const fileOf = (symbol: string): DescFile | undefined => files.find((file) => symbolsOf(file).includes(symbol));
  switch (question.case) {
    case "listServices":
      return { case: "listServicesResponse", value: { service: services.map(({ typeName }) => ({ name: typeName })) } };
    case "fileByFilename":
      return descriptors(files.find(({ proto }) => proto.name === question.value));
    case "fileContainingSymbol":
      return descriptors(fileOf(question.value));
    // The schema has no extensions.
    case "fileContainingExtension":
      return NOT_FOUND;
    case "allExtensionNumbersOfType":
      if (fileOf(question.value) === undefined) return NOT_FOUND;
      return { case: "allExtensionNumbersResponse", value: { baseTypeName: question.value } };
    case undefined:
      return failure(status.INVALID_ARGUMENT, "the request is empty");
  }
}

function descriptors(file: DescFile | undefined): Answer {
  if (file === undefined) return NOT_FOUND;
  const fileDescriptorProto = withImports([file]).map(({ proto }) => toBinary(FileDescriptorProtoSchema, proto));
  return { case: "fileDescriptorResponse", value: { fileDescriptorProto } };
}

function failure(errorCode: status, errorMessage: string): Answer {
  return { case: "errorResponse", value: { errorCode, errorMessage } };
}

function withImports(files: readonly DescFile[]): DescFile[] {
  return [...new Set(files.flatMap((file) => [file, ...withImports(file.dependencies)]))];
}

function symbolsOf(file: DescFile): string[] {
  return [...nestedTypes(file)].flatMap((type) => {
    const members = type.kind === "service" ? type.methods : type.kind === "message" ? type.fields : [];
    return [type.typeName, ...members.map(({ name }) => `${type.typeName}.${name}`)];
  });
}
