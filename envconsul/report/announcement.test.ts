import { expect, it } from "vitest";
import { announcedState } from "./announcement.ts";

const command = (...words: string[]) => ({ words, killSignal: "SIGTERM", killTimeoutMs: 0, splayMs: 0 }) as const;

it.each([
	[["/opt/api/run", "-token=hunter2"], "environment of run"],
	["./run -token=hunter2", "environment of run"],
	["TOKEN=hunter2 ./run", "environment"],
	['TOKEN="hunter2 x" ./run', "environment"],
	["TOKEN=a/hunter2 ./run", "environment"],
])("announces %j without arguments and variables", (line, name) => {
	const words = typeof line === "string" ? [line] : line;
	const state = announcedState({ sources: [], command: command(...words), file: undefined }, new Set(), undefined);
	expect(state.Files).toMatchObject([{ Name: name }]);
	expect(JSON.stringify(state)).not.toContain("hunter2");
});
