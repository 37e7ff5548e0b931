import { expect, it } from "vitest";
import { merge } from "./merge.ts";

const base = '{"port": 80, "workers": 4}\r\n';

it.each([
	[
		"changes in one line",
		'{"port": 8080, "workers": 4}\r\n',
		'{"port": 80, "workers": 8}\r\n',
		'{"port": 8080, "workers": 8}\r\n',
	],
	[
		"the same change",
		'{"port": 81, "workers": 4}\r\n',
		'{"port": 81, "workers": 4}\r\n',
		'{"port": 81, "workers": 4}\r\n',
	],
	["a change of one side", base, '{"port": 80}\r\n', '{"port": 80}\r\n'],
	["different changes of one number", '{"port": 81, "workers": 4}\r\n', '{"port": 82, "workers": 4}\r\n', undefined],
	["different texts at the end", `${base}a`, `${base}b`, undefined],
])("merges %s", (_, mine, theirs, merged) => {
	expect(merge(base, mine, theirs)).toBe(merged);
});
