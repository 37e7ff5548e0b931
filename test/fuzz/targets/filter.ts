import { compileFilter, parseFilter, schemas } from "../../../agent/http/filter/index.ts";
import type { Encodable } from "../../../lib/json/index.ts";
import { recorded } from "../samples.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const service: Encodable = {
	ServiceID: "web-1",
	ServiceTags: ["red", "v1"],
	ServiceMeta: new Map([["env", "prod"]]),
	ServicePort: 80,
	ServiceTaggedAddresses: new Map([["lan", { Address: "10.0.0.1", Port: 80 }]]),
};

/** The strings in this value are as long as a check's output. */
const longTexts: Encodable = {
	ServiceID: "ab".repeat(2048),
	ServiceTags: Array(1000).fill("red"),
	Node: "é".repeat(4096),
};

/** Fuzzes filter expressions (`?filter=`), and applies them to services. */
export const target: Target = {
	bytesMax: 20 * 1024,
	*samples() {
		for (const path of recorded("http/scenarios", "path")) {
			const filter = new URL(path, "http://x").searchParams.get("filter");
			if (filter !== null) yield filter;
		}
		yield 'not (ServiceTags contains "red" or "v1" not in ServiceTags) and ServiceMeta["env"] != `prod`';
		yield 'ServiceID matches "^web-[0-9]{1,3}(a|b)*$" and ServicePort == 0x50 and ServiceTaggedAddresses.lan.Port is not empty';
		yield 'ServiceID matches "(.?){60}[^ab]"';
		yield 'Node matches "(?i)\\\\b?\\\\pL{240}\\\\d" or ServiceID matches "[ab]*a[ab]{240}\\\\d"';
	},
	run(input, nextPass) {
		const isExpected = withCode("FILTER_INVALID");
		const filter = catchExpected(
			() => compileFilter(parseFilter(input.toString()), schemas["catalog-service"]),
			isExpected,
		);
		if (filter === undefined) return;
		for (const each of [service, longTexts]) {
			nextPass();
			const passed = catchExpected(() => filter(each), isExpected);
			if (passed === undefined) return;
			if (typeof passed !== "boolean") throw new Error("the result is not a boolean");
		}
	},
};
