import { expect, test } from "vitest";
import { groupedFlagsHelp } from "./flag-groups.ts";

test("puts each option in the first group that matches it, and the remaining ones last", () => {
	const specs = {
		"log-file": { kind: "bool", usage: "File" },
		"log-level": { kind: "bool", usage: "Level" },
		old: { kind: "bool", usage: "", hidden: true },
		once: { kind: "bool", usage: "Once" },
		v: { kind: "bool", usage: "Version" },
	} as const;

	const help = groupedFlagsHelp(specs, { Common: ["once", "log-level"], Logging: ["log-*"], Hidden: ["old"] });

	expect(help.split("\n\n")).toEqual([
		"Common:\n  -once       Once\n  -log-level  Level",
		"Logging:\n  -log-file  File",
		"Other options:\n  -v  Version",
	]);
});
