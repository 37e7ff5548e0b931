/**
 * Reads and writes YAML as Go's yaml does, which consul-template, Docker Compose and others use.
 *
 * The parser is our own because the package `yaml` is many times slower with large files, and because
 * `js-yaml` 5 refuses lists and texts that end in the column of their key, which Compose files often have.
 */
export { YamlError } from "./error.ts";
export { type PlainYaml, plainYaml } from "./plain.ts";
export { readYaml, readYamlDocuments, type YamlOptions } from "./read.ts";
export type { YamlRules, YamlScalar } from "./scalar.ts";
export type { YamlMap, YamlValue } from "./values.ts";
