/**
 * Reads and writes YAML the way Go's yaml library does, which consul-template, Docker Compose and others use. The
 * package `yaml` parses the syntax, and this directory gives the result Go's types, merge keys and limits.
 */
export { YamlError } from "./error.ts";
export { type PlainYaml, plainYaml } from "./plain.ts";
export { readYaml, readYamlDocuments, readYamlInSteps, type YamlOptions } from "./read.ts";
export type { YamlRules, YamlScalar } from "./scalar.ts";
export type { YamlMap, YamlValue } from "./types.ts";
