/** Filter expressions (`?filter=`): their syntax, the fields of each kind of response, and their evaluation. */
export { compileFilter, type Predicate } from "./compile.ts";
export { type SchemaName, schemas } from "./schema.ts";
export { parseFilter } from "./syntax.ts";
