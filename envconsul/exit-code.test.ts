import { expect, test } from "vitest";
import { DiscoError, type ErrorCode } from "../lib/errors.ts";
import { exitCodeForChild, exitCodeForError } from "./exit-code.ts";

test.each<[ErrorCode, number]>([
	["FLAG_UNKNOWN", 13],
	["CONFIG_KEY_UNKNOWN", 15],
	["CONFIG_COMMAND_MISSING", 15],
	["COMMAND_NOT_FOUND", 14],
	["AGENT_UNREACHABLE", 14],
	["TEMPLATE_INVALID", 14],
])("%s ends with %i", (code, expected) => {
	expect(exitCodeForError(new DiscoError(code, "x"))).toBe(expected);
});

test("unknown errors end with 11", () => {
	expect(exitCodeForError(new Error("bug"))).toBe(11);
});

test("returns the child's code; for a signal that of a shell, or with -compat that of envconsul", () => {
	expect(exitCodeForChild({ code: 7, signal: null }, false)).toBe(7);
	expect(exitCodeForChild({ code: null, signal: "SIGKILL" }, false)).toBe(137);
	expect(exitCodeForChild({ code: null, signal: "SIGKILL" }, true)).toBe(255);
});
