/**
 * Handles text as users save it: one decoder for all files, and helpers that reveal invisible characters in messages.
 */
export { type DecodeOptions, decodeText, stripByteOrderMark, utf16Order } from "./decode.ts";
export { trimEndMatching, trimMatching } from "./ends.ts";
export { oneLine, quoteShort, quoteText, showInvisible } from "./invisible.ts";
