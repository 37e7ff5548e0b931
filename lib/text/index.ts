/**
 * Handles text as users save it: one decoder for all files, and helpers that reveal invisible characters in messages.
 */
export { type DecodeOptions, decodeLossy, decodeText, stripByteOrderMark, textEncoding } from "./decode.ts";
export { trimEndMatching, trimMatching } from "./ends.ts";
export { oneLine, quoteShort, quoteText, showInvisible } from "./invisible.ts";
