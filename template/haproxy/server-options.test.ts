import { describe, expect, it } from "vitest";
import { parseServerOptions } from "./server-options.ts";

describe("server_line", () => {
	it.each([
		["check inter 2s agent-check agent-send ssl cookie {name}", false],
		["check ssl verify none", true],
		["agent-check send-proxy", true],
		["inter 2s maxconn 5", true],
	])("%s needs slots: %s", (line, needsSlots) => {
		expect(parseServerOptions(line).slotsReason !== undefined).toBe(needsSlots);
	});

	it.each([
		["check inter 2s", "check inter 2s"],
		["  check   inter\t2s ", "check inter 2s"],
		['check sni "str(a b)"', "check sni str(a\\ b)"],
		["check sni 'str(a b)'", "check sni str(a\\ b)"],
		["check sni str(a\\ b)", "check sni str(a\\ b)"],
		['agent-send "hi\\n"', undefined],
		["agent-send 'hi\\n'", "agent-send hi\\\\n"],
		['x "a\\"b" c', 'x a"b c'],
		["x a\\'b", "x a'b"],
		["x \\x41\\x3bshow", "x A\\;show"],
		["x a\\1b", "x a\\\\1b"],
		['x "a\\$b" $c', "x a$b $c"],
		["x <<", "x \\<\\<"],
		["cookie {name} 'for {name}'", "cookie s1 for\\ s1"],
		['source "$IP"', undefined],
		['x ""', undefined],
		['x "a', undefined],
		["x \\xZZ", undefined],
	])("%j is sent as %j", (text, sent) => {
		const { socketText, fileText, notOnSocket } = parseServerOptions(text);
		expect(socketText("s1")).toBe(sent);
		expect(notOnSocket === undefined).toBe(sent !== undefined);
		// The text is already in the file's syntax, so it is written unchanged.
		expect(fileText("s1")).toBe(text.replaceAll("{name}", "s1"));
	});

	it("detects checks, whatever the other words are", () => {
		expect(parseServerOptions("check agent-check agent-port 1")).toMatchObject({ checked: true, agentChecked: true });
		expect(parseServerOptions('check-ssl sni "check agent-check"')).toMatchObject({
			checked: false,
			agentChecked: false,
		});
	});
});
