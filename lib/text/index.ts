/** Handles text as users save it: one decoder for every file, and messages that show invisible characters. */
export { type DecodeOptions, decodeText, utf16Order, withoutMark } from "./decode.ts";
export { withoutEnd, withoutEnds } from "./ends.ts";
export { quoteShort, quoteText, showInvisible } from "./invisible.ts";
