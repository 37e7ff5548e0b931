import { expect, it } from "vitest";
import { type LogLine, parseLogLine } from "./log-line.ts";
import { detectSymptom } from "./symptoms.ts";

it.each([
	["POST", ' sent="300" length="20"', "abandoned"],
	["POST", ' sent="300" length="-"', "abandoned"],
	["POST", ' sent="300" length="900000"', "cancelled"],
	["PUT", ' sent="20000" length="-"', "cancelled"],
	["POST", "", "cancelled"],
	["GET", "", "abandoned"],
])("a client that leaves a %s with%s after three seconds has the symptom %s", (method, sizes, symptom) => {
	const record = `192.0.2.7 CH route_1 shop - - - 400 3000 73686f70 http ${method} /`;
	const line = parseLogLine(`<131>1 2020-01-01T00:00:00Z m1 haproxy 1 - [disco r="${record}" open="-"${sizes}] -`);
	expect(detectSymptom(line as LogLine)).toBe(symptom);
});
