import { expect, test } from "vitest";
import { forwardedSignals } from "./forwarded-signals.ts";
import { reaperScript } from "./process-one.ts";

test.each([
	["a service", { hasTerminal: false, isUnattended: false }, ["SIGTTIN", "SIGTTOU", "SIGTSTP"]],
	["a container with a terminal", { hasTerminal: true, isUnattended: true }, ["SIGTTIN", "SIGTTOU"]],
	["a shell's job", { hasTerminal: true, isUnattended: false }, []],
])("%s forwards the signals that job control does not need", (_, situation, expected) => {
	expect(forwardedSignals(situation).filter((signal) => /TTIN|TTOU|TSTP/.test(signal))).toEqual(expected);
});

test("process 1 passes on every forwarded signal", () => {
	const trapped = /for signal in (.*?);/.exec(reaperScript(true))?.[1]?.split(" ");
	const forwarded = forwardedSignals({ hasTerminal: false, isUnattended: true });
	expect(new Set(trapped?.map((name) => `SIG${name}`))).toEqual(new Set(forwarded));
});
