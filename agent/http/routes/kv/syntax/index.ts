/**
 * Finds syntax errors in the text that users store in keys and files. Import it lazily, because it loads the parsers.
 */
export { findSyntaxError, type Syntax, type SyntaxProblem, syntaxes } from "./find-syntax-error.ts";
