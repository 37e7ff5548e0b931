import { expect, it } from "vitest";
import { describeRequest } from "./describe.ts";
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

it.each([
	["CH shop", "1700000000000 13775", "left-during-hold", "", "waiting for an instance"],
	["CC shop", "1700000000000 13786", "left-during-hold", "", "waiting for an instance"],
	["CC hold", "1700000000000 13786", "hold-expired", "", "waiting for an instance"],
	["CH shop", "1700000000000 2000", "abandoned", "shop", "the application did not respond"],
	["CC shop", "1700000000000 2000", "abandoned", "shop", "connecting to the instance"],
	["CH shop", "- 13775", "abandoned", "shop", "the application did not respond"],
	["SH shop", "1700000000000 13775", "failed", "shop", "the application closed the connection"],
])(
	"a request that ends with %s after 13786 ms, with held=%j, has the symptom %s",
	(end, held, symptom, name, cause) => {
		const record = `192.0.2.7 ${end.replace(" ", " route_1 ")} - - - 400 13786 73686f70 http GET /`;
		const data = `[disco r="${record}" open="-" sent="50" length="-" held="${held}"]`;
		const line = parseLogLine(`<131>1 2020-01-01T00:00:00Z m1 haproxy 1 - ${data} held="1 13786"`) as LogLine;

		const { Instance, Cause } = describeRequest(line, undefined);
		expect([detectSymptom(line), Instance]).toEqual([symptom, name]);
		expect(Cause).toContain(cause);
	},
);
