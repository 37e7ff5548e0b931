// biome-ignore-all lint/suspicious/noTemplateCurlyInString: it is the syntax of the texts
import { assertTemplate, renderTemplate } from "../../../agent/datacenter/query-template.ts";
import type { PreparedQueryRecord } from "../../../agent/state/index.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

/**
 * Fuzzes prepared query templates. An input has three lines: a regular expression, a name and a text with expressions.
 */
export const target: Target = {
	bytesMax: 64 * 1024,

	samples: () => [
		'^geo-(.*?)-([^\\-]+?)$\ngeo-db-customer-master\n${match(1)}-${name.suffix} $${x} ${"}"}',
		"\na\n${name.full}",
	],
	run(input, nextPass) {
		const [regexp = "", name = "", ...rest] = input.toString().split("\n");
		const text = rest.join("\n");
		const failover = { nearestN: 0, datacenters: [text] };
		const service = {
			service: text,
			failover,
			near: "",
			tags: [text],
			ignoreCheckIds: null,
			nodeMeta: null,
			serviceMeta: null,
		};
		const template = { type: "name_prefix_match", regexp, removeEmptyTags: true };
		const query = { name: "geo", template, service } as unknown as PreparedQueryRecord;
		const isRefusal = withCode("QUERY_INVALID");
		const accepted = catchExpected(() => assertTemplate(query) ?? true, isRefusal);

		nextPass();
		if (accepted === true)
			catchExpected(
				() => renderTemplate(query, name),
				({ message }) => message.startsWith("the name"),
			);
	},
};
