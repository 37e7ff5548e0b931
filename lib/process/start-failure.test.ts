import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { findStartProblem, startAdvice } from "./start-failure.ts";

/** Runs a check, and deletes the file just before its `step`th lookup of a path. Returns the number of lookups. */
function deleteDuring(check: () => void, file: string, step: number): number {
	let lookups = 0;
	const spies = (["existsSync", "statSync", "accessSync", "openSync"] as const).map((name) => {
		const original = fs[name];
		return vi.spyOn(fs, name).mockImplementation((...args: unknown[]) => {
			if (++lookups === step) fs.unlinkSync(file);
			return Reflect.apply(original, fs, args);
		});
	});
	syncBuiltinESMExports();

	try {
		check();
		return lookups;
	} finally {
		for (const spy of spies) spy.mockRestore();
		syncBuiltinESMExports();
	}
}

test.each([
	["findStartProblem", findStartProblem],
	["startAdvice", startAdvice],
])("%s does not throw if the program is deleted meanwhile", (_, examine) => {
	const directory = fs.mkdtempSync(join(tmpdir(), "disco-start-"));
	onTestFinished(() => fs.rmSync(directory, { recursive: true }));
	const script = join(directory, "app.sh");
	const create = () => fs.writeFileSync(script, "#!/bin/sh\n", { mode: 0o755 });
	const check = () => examine(script, undefined);

	create();
	const lookups = deleteDuring(check, script, Number.POSITIVE_INFINITY);
	expect(lookups).toBeGreaterThan(1);

	for (let step = 1; step <= lookups; step++) {
		create();
		expect(() => deleteDuring(check, script, step), `before lookup ${step}`).not.toThrow();
	}
});
