/** Finds mistakes in the texts that people keep in keys and files. Import it only when it is needed, because it loads the parsers. */
export { findMistake, type Mistake, type Syntax, syntaxes } from "./find-mistake.ts";
