import { describe, expect, it } from "vitest";
import { parseCommandLine } from "./flags.ts";
import { parseTemplateFlag } from "./template-flag.ts";

describe("-template SRC:DST:CMD", () => {
	it.each([
		["a.ctmpl", { source: "a.ctmpl" }],
		["a.ctmpl:out", { source: "a.ctmpl", destination: "out" }],
		["/x/a:/y/b:echo a:b:c", { source: "/x/a", destination: "/y/b", command: { text: "echo a:b:c" } }],
		["t:o:echo a:b", { source: "t", destination: "o", command: { text: "echo a:b" } }],
		["t:o:", { source: "t", destination: "o" }],
		["C:\\in:D:\\out:run", { source: "C:\\in", destination: "D:\\out", command: { text: "run" } }],
		["in.ctmpl::cmd", { source: "in.ctmpl", command: { text: "cmd" } }],
	])("%s", (text, wanted) => {
		expect(parseTemplateFlag(text)).toEqual(wanted);
	});

	it.each(["a:b -s reload", "a:nginx -t", "a:out --config=x:run", "a:out && reload"])("warns about %s", (text) => {
		expect(parseCommandLine(["-template", text]).warnings).toEqual([
			expect.stringContaining("SOURCE:DESTINATION:COMMAND"),
		]);
	});

	it.each(["a:b:nginx -s reload", "a:My Files/b c", "a:b - copy.conf", "a:b -old.conf", "a:b -old/c", "a -s b:R & D"])(
		"does not warn about %s",
		(text) => {
			expect(parseCommandLine(["-template", text]).warnings).toEqual([]);
		},
	);

	it("refuses an empty text", () => {
		expect(() => parseTemplateFlag(" ")).toThrow("SOURCE:DESTINATION");
	});
});
