import { decodeTextInSteps } from "../../../agent/http/handler/body.ts";
import { bodyLimits, encodeJson, findJsonSyntaxError, parseBody, parseFirstJson } from "../../../lib/json/index.ts";
import { readExport } from "../../../protocol/kv-export.ts";
import { filesIn, filled } from "../samples.ts";
import { catchExpected, inPasses, type Target, withCode } from "../target.ts";

/** Larger inputs are only parsed, because the reference and the encoder need more time than the parser. */
const comparedMax = 64 * 1024;

const bytesMax = 4 * 1024 * 1024;

/** Fuzzes request bodies and key exports. `JSON.parse` is the reference. */
export const target: Target = {
	bytesMax,
	samples: () => [
		'{"Name": "web", "Port": 80, "Tags": ["a", "\\u00e9\\n"], "Meta": {"a": "b"}, "Check": null, "X": [true, false, -1.5e3]}',
		"[1, 18446744073709551615, 0.1, []]",
		...filesIn("test/conformance/cli/cases", /^[a-d].*\.json$/).slice(0, 10),
		...["a", "é", "\\n", "\\u00e9"].map((part) => filled(bytesMax, '"', part, '"')),
		...["1", " "].map((part) => filled(bytesMax, "[1", part, "]")),
		filled(bytesMax, "[", (number) => `{"key":"${number}","flags":0,"value":"${"AAAA".repeat(16)}"},`, "{}]"),
		filled(bytesMax, "", (number) => `{"key":"${number}"}\n`),
		Buffer.alloc(bytesMax, 0xff),
	],
	run(input, nextPass) {
		const text = catchExpected(() => inPasses(decodeTextInSteps(input), nextPass), withCode("TEXT_ENCODING"));
		if (text === undefined) return;
		nextPass();
		catchExpected(() => inPasses(parseBody(text), nextPass).value(), withCode("JSON_INVALID"));
		nextPass();
		catchExpected(() => inPasses(readExport(text, "f", bodyLimits), nextPass), withCode("KV_EXPORT_INVALID"));
		if (input.length > comparedMax) return;
		nextPass();

		const mine = catchExpected(() => parseFirstJson(text), withCode("JSON_INVALID"));
		nextPass();
		const mistake = findJsonSyntaxError(text);
		if (mistake !== undefined && mistake.offset > text.length) throw new Error("the mistake is behind the end");
		nextPass();

		const isStandard =
			catchExpected(
				() => JSON.parse(text) !== undefined,
				() => true,
			) === true;
		const isTooDeep = mistake?.reason.includes("nested deeper") === true;

		if (isStandard !== (mistake === undefined) && !isTooDeep)
			throw new Error(`JSON.parse disagrees: ${mistake?.reason}`);
		if (!isStandard || mine === undefined) return;

		const standard: unknown = JSON.parse(text);
		if (typeof standard === "string" && standard !== mine) throw new Error("the strings differ");
		nextPass();

		const encoded = encodeJson(mine);
		const again = parseFirstJson(encoded);
		nextPass();
		if (encodeJson(again) !== encoded) throw new Error("the value changes");
	},
};
