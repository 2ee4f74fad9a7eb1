/** YAML for the functions of other packages. It has its own entry point because it loads a parser. */
export { parseYaml } from "./format/yaml-reader.ts";
export { toYaml } from "./format/yaml-writer.ts";
