import { bodyValue, encodeJson, jsonMistake, parseFirstJson } from "../../../lib/json/index.ts";
import { filesIn } from "../samples.ts";
import { refused, type Target, withCode } from "../target.ts";

/** Larger inputs are only parsed, because the reference and the encoder need more time than the parser. */
const comparedMax = 64 * 1024;

/** Bodies of requests. `JSON.parse` is the reference. */
export const target: Target = {
	bytesMax: 512 * 1024,
	samples: () => [
		'{"Name": "web", "Port": 80, "Tags": ["a", "\\u00e9\\n"], "Meta": {"a": "b"}, "Check": null, "X": [true, false, -1.5e3]}',
		"[1, 18446744073709551615, 0.1, []]",
		...filesIn("test/conformance/cli/cases", /^[a-d].*\.json$/).slice(0, 10),
	],
	run(input, nextPass) {
		const text = input.toString();
		refused(() => bodyValue(text), withCode("JSON_INVALID"));
		if (input.length > comparedMax) return;
		nextPass();
		const mine = refused(() => parseFirstJson(text), withCode("JSON_INVALID"));
		nextPass();
		const mistake = jsonMistake(text);
		if (mistake !== undefined && mistake.offset > text.length) throw new Error("the mistake is behind the end");
		nextPass();
		const isStandard =
			refused(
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
