import { expect, it } from "vitest";
import { changedLines, countChanges } from "./changed-lines.ts";

const marks = { same: " ", added: "+", removed: "-", gap: "…" };
const shown = (before: string, after: string) =>
	changedLines(before, after).map(({ kind, text }) => marks[kind] + text);

it("shows changes with three lines around them", () => {
	const before = Array.from({ length: 20 }, (_, number) => `${number}\r\n`).join("");
	const after = before.replace("5\r\n", "five\r\n").replace("7\r\n", "").replace("18\r\n", "18\r\nnew\r\n");
	expect(shown(before, after)).toEqual("…, 2, 3, 4,-5,+five, 6,-7, 8, 9, 10,…, 16, 17, 18,+new, 19".split(","));
	expect(countChanges(before, after)).toBe("+2 -2");
});

it("makes changed spaces and line breaks visible", () => {
	expect(shown("a\n", "a")).toEqual(["-a⏎", "+a"]);
	expect(shown("a b\r\n", "a\tb\n")).toEqual(["-a·b␍⏎", "+a→b⏎"]);
});

it("shows new and unchanged texts", () => {
	expect(shown("", "a\nb")).toEqual(["+a", "+b"]);
	expect(shown("a", "a")).toEqual([]);
	expect(countChanges("", "a\nb")).toBe("+2");
});

it("shows the difference of long lines", () => {
	const start = "x".repeat(5_000);
	const part = `…${"x".repeat(80)}`;
	expect(shown(`${start}1,`, `${start}2,`)).toEqual([`-${part}1,`, `+${part}2,`]);
	expect(shown(start, `${start}\n`)).toEqual([`-${part}`, `+${part}⏎`]);
});

it("cuts off a change of 150,000 lines", () => {
	expect(changedLines("a\n", "b\n".repeat(150_000))).toHaveLength(2_000);
});
