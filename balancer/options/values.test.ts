import { expect, test } from "vitest";
import { parseOptions } from "./parse.ts";

const read = (name: string, text: string) =>
	Object.values(parseOptions({ prefix: "route", options: new Map([[name, text]]) }))[0];

test.each([
	["limit", "100/min", { requests: 100, seconds: 60 }],
	["limit", "5 requests per 10 Minutes", { requests: 5, seconds: 600 }],
	["limit", "10r/s", { requests: 10, seconds: 1 }],
	["limit", "1000 / day", { requests: 1000, seconds: 86_400 }],
	["timeout", "1 hour 30 sec", 3630],
	["timeout", "1m1500ms", 62],
	["redirect_from", "https://WWW.example.com/, www.example.com:443, http://a.test", ["www.example.com", "a.test"]],
])("reads %s=%s", (name, text, value) => {
	expect(read(name, text)).toEqual(value);
});

test.each([
	["limit", "100/month"],
	["limit", "100/60"],
	["limit", "100/2 days"],
	["timeout", "1 5s"],
	["redirect_from", "www.example.com/shop"],
	["redirect_from", "tcp://:80"],
])("refuses %s=%s", (name, text) => {
	expect(() => read(name, text)).toThrow("invalid value");
});

test("quotes a rejected value only if it cannot contain a secret", () => {
	const parse = (name: string, text: string) => () => parseOptions({ prefix: "", options: new Map([[name, text]]) });

	expect(parse("forward_auth", "auth/check?key=a,b")).toThrow(/^forward_auth: invalid value; expected/);
	expect(parse("probe", "ready?key=a")).toThrow(/^probe: invalid value; expected/);
	expect(parse("weight", "heavy")).toThrow(/^weight: invalid value "heavy"; expected/);
});
