import { expect, it } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { loadConfigText } from "../config/index.ts";
import { createAnnouncedTool } from "./announced-tool.ts";

it.each([
	["", ""],
	['announce = "changes"', "+line"],
])("with %j, the agent gets no secret, and the diff %j", (text, Diff) => {
	const report = {
		name: "t",
		state: "rendered",
		waits: [],
		dependencies: [],
		counts: {},
		cause: "kv.get(hush)",
		change: () => "+line",
	};
	const session = {
		runner: { report: () => [report] },
		secrets: { expiries: () => [], redactor: { redact: (line: string) => line.replace("hush", "hidden") } },
		units: [{ members: [] }],
		client: {},
		haproxy: { problem() {} },
		health: { restarts: () => 0, listFailing: () => [], hasDenial: () => false },
		nginx: { problem() {} },
		unreadFiles: { problem() {} },
		watches: { size: () => 0 },
	};
	const config = loadConfigText(text, "test");

	const tool = createAnnouncedTool(config, new Activity(nodeClock), undefined, () => session as never);
	expect(tool.state()).toMatchObject({ Files: [{ Cause: "kv.get(hidden)", Diff }] });
});
