import { expect, it } from "vitest";
import { compileFilter, parseFilter, schemas } from "./index.ts";

const compiled = (text: string) => compileFilter(parseFilter(text), schemas["health-service"]);
const entry = (...outputs: readonly string[]) => ({ Checks: outputs.map((Output) => ({ Output })) });

it("matches a list of 600 names with short and long texts", () => {
	const names = Array.from({ length: 600 }, (_, at) => `web-${at}.eu-west-1.example`);
	const filter = compiled(`Checks.Output matches "(${names.join("|")})$"`);
	const long = "no answer from ".repeat(270);
	expect(filter(entry("web-599.eu-west-1.example"))).toBe(true);
	expect(filter(entry(long, `${long}web-377.eu-west-1.example`))).toBe(true);
	expect(filter(entry(long, `${long}web-600.eu-west-1.example`))).toBe(false);
});

it("gives the same result if an entry has too many checks for the first attempt", () => {
	const filter = compiled('not Checks.Output == "b" and Checks.Output contains "c"');
	const many = Array<string>(15_000).fill("a");
	expect([entry(...many, "c"), entry(...many, "c", "b"), entry(...many)].map(filter)).toEqual([true, false, false]);
});

it("refuses a filter that needs too long for one entry", () => {
	// Without the limit, this takes minutes.
	const filter = compiled('Checks.Output matches "[ab]{900}[cd]"');
	expect(() => filter(entry(...Array(4_000).fill("a".repeat(4096))))).toThrow("more than 200 ms for one entry");
});
